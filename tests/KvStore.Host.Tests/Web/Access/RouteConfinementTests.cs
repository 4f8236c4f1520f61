using System.Text;

namespace KvStore.Host.Tests.Web.Access;

/// <summary>
/// Generated from <c>openapi.json</c>, which lists exactly the API's routes. A confined user calls each with hostile
/// values in its parameters and its body. No answer may show a value of others, and none of their keys may change.
/// </summary>
public sealed class RouteConfinementTests
{
    private const string Key = HostileRequests.Key;
    private const string Secret = "s3cret";

    [Theory]
    [InlineData("~* db=3", 3, 0)]
    [InlineData("~* -select +select|3", 3, 5)]
    [InlineData("~* -select", 0, 5)]
    [InlineData("~own:*", 0, 0)]
    [Trait("Category", "Gate")]
    public async Task No_route_reads_or_changes_the_keys_of_others(string rules, int own, int theirs)
    {
        await using var node = await ApiNode.StartAsync(
            $"""kv.clients.users = ["app on nopass &* +@all -@dangerous -move -copy {rules}"]""");
        using var admin = node.Client();
        using var app = node.Client("app:any");
        await Eventually.Holds(() => node.Node.Endpoints.Status!.Protocol is var p && p.Active == p.Newest);
        await admin.RunAsync($"SELECT {theirs}", $"SET {Key} {Secret}", $"HSET {Key}h {Secret} {Secret}");
        string[] inspect = [$"SELECT {theirs}", $"DUMP {Key}", $"PTTL {Key}", $"DUMP {Key}h", $"PTTL {Key}h"];
        var before = await admin.RunAsync(inspect);
        var requests = new HostileRequests((await admin.GetAsync("openapi.json")).Json, own, theirs);
        var answered = new HashSet<int>();

        foreach (var (method, path, body) in requests.All)
        {
            using var content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
            var answer = await app.SendAsync(method, path, content);

            answer.Text.ShouldNotContain(Secret, Case.Sensitive, $"{method} {path} {body}");
            (await admin.RunAsync(inspect)).ShouldBe(before, $"{method} {path} {body}");
            answered.Add(answer.Status);
        }

        answered.ShouldContain(200);
        answered.ShouldContain(403);
    }
}
