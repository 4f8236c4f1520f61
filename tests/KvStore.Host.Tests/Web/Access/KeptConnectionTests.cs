using System.Net.Http.Headers;
using System.Text;

namespace KvStore.Host.Tests.Web.Access;

/// <summary>Requests on one HTTP connection, which keeps its connection to the gateway.</summary>
public sealed class KeptConnectionTests
{
    [Fact]
    public async Task Requests_for_keys_share_a_connection_and_leave_no_state_in_it()
    {
        await using var node = await ApiNode.StartAsync();
        using var client = node.Client();
        var first = long.Parse((await client.RunAsync("CLIENT ID"))[1..^1], provider: null);

        (await client.PutAsync("keys/a", "1")).Outcome.ShouldBe("204");
        (await client.GetAsync("keys/absent")).Outcome.ShouldBe("404 NOTFOUND");
        (await client.GetAsync("keys/a"))["value"].ShouldBe("1");

        (await client.RunAsync("CLIENT ID")).ShouldBe($"[{first + 1}]");
        (await client.PutAsync("keys/a?db=1", "2")).Outcome.ShouldBe("204");
        (await client.GetAsync("keys/a"))["value"].ShouldBe("1");
        await client.RunAsync("SELECT 1");
        (await client.GetAsync("keys/a"))["value"].ShouldBe("1");
    }

    [Fact]
    public async Task Each_request_has_only_its_own_login()
    {
        await using var node = await ApiNode.StartAsync();
        using var client = node.Client();
        await client.RunAsync("ACL SETUSER owner on >secret ~* +@all", "ACL SETUSER default -set");

        foreach (var (login, outcome) in new[]
        {
            ("owner:secret", "204"), (null, "403 NOPERM"), ("owner:secret", "204"), ("owner:wrong", "401 WRONGPASS"),
        })
        {
            client.Headers.Authorization = login is null
                ? null
                : new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
            (await client.PutAsync("keys/a", "1")).Outcome.ShouldBe(outcome, login);
        }
    }

    [Fact]
    public async Task A_new_password_shuts_out_a_connection_that_needed_none()
    {
        await using var node = await ApiNode.StartAsync();
        using ApiClient client = node.Client(), other = node.Client();
        (await client.PutAsync("keys/a", "1")).Outcome.ShouldBe("204");

        await other.RunAsync("CONFIG SET requirepass secret");

        (await client.GetAsync("keys/a")).Outcome.ShouldBe("401 NOAUTH");
    }
}
