using Microsoft.OpenApi;

namespace KvStore.Host.Tests.Web.Api;

[Collection(SharedNode.Name)]
public sealed class RouteListTests(SharedNode shared)
{
    private IReadOnlyList<string> Routes => shared.Node.Web.Routes;

    [Fact]
    public async Task Every_route_but_the_session_needs_a_login()
    {
        using var anonymous = shared.Node.Client();
        foreach (var route in Routes.Except(["POST /session", "DELETE /session"], StringComparer.Ordinal))
            (await CallAsync(anonymous, route)).ShouldBe("401 NOAUTH", route);
    }

    [Theory]
    [InlineData("Origin", "http://evil.example")]
    [InlineData("Sec-Fetch-Site", "same-site")]
    public async Task Every_route_refuses_another_origin(string header, string value)
    {
        using var foreign = shared.Node.Client(":secret");
        foreign.Headers.Add(header, value);
        foreach (var route in Routes)
            (await CallAsync(foreign, route)).ShouldBe("403 FORBIDDEN", route);
        (await foreign.SendAsync("OPTIONS", "commands")).Headers.Contains("Access-Control-Allow-Origin")
            .ShouldBeFalse();
    }

    [Theory]
    [InlineData("evil.example")]
    [InlineData("xn--0")]
    public async Task A_host_name_that_is_not_listed_is_refused(string host) =>
        (await shared.Node.SendRawAsync($"GET /api/v1/keys HTTP/1.1\r\nHost: {host}")).ShouldStartWith("HTTP/1.1 421 ");

    [Fact]
    public async Task The_description_is_valid_and_lists_exactly_the_routes()
    {
        using var anonymous = shared.Node.Client();
        var read = OpenApiDocument.Parse((await anonymous.GetAsync("openapi.json")).Text, "json");
        read.Diagnostic!.Errors.ShouldBeEmpty();
        read.Diagnostic.Warnings.ShouldBeEmpty();
        read.Document!.Paths.SelectMany(static path => path.Value.Operations!.Keys.Select(m => $"{m} {path.Key}"))
            .ShouldBe(Routes, ignoreOrder: true);
    }

    [Fact]
    public async Task The_overview_and_the_history_are_served()
    {
        (await shared.Admin.GetAsync("overview"))["slots"]
            .ShouldBe("""[{"first":0,"last":16383,"owner":"g1","target":"g1","isMoving":false}]""");
        (await shared.Admin.GetAsync($"history?since={long.MaxValue}")).Text.ShouldBe("[]");
    }

    private static async Task<string> CallAsync(ApiClient client, string route)
    {
        var parts = route.Split(" /");
        return (await client.SendAsync(parts[0], parts[1])).Outcome;
    }
}
