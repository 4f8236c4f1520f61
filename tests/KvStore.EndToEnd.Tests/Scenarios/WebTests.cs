using System.Net;
using System.Text.Json;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Scenarios;

[Trait("Category", "Slow")]
public sealed class WebTests
{
    [Fact]
    public async Task The_web_port_tells_how_a_node_is_and_lets_nobody_change_it()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(2);
        var node = cluster.Nodes[0];
        (await node.AskAsync("SET a 1")).ShouldBe("OK");
        using var client = new HttpClient { BaseAddress = new Uri($"http://{node.Web}") };
        // What the store says is half a second old at most, and the key and the other member are in it.
        await Eventually.AreTrueAsync(
            async () => (await client.GetAsync("/health/ready")).StatusCode == HttpStatusCode.OK
                && (await client.GetStringAsync("/metrics")).Contains("\nkvstore_keys 1\n", StringComparison.Ordinal),
            () => node.Output);
        (await client.GetStringAsync("/health/live")).ShouldBe("alive\n");
        using var status = JsonDocument.Parse(await client.GetStringAsync("/status.json"));
        status.RootElement.GetProperty("members").GetArrayLength().ShouldBe(2);

        using var foreign = new HttpRequestMessage(HttpMethod.Get, "/status.json");
        foreign.Headers.Host = "evil.example";
        (await client.SendAsync(foreign)).StatusCode.ShouldBe(HttpStatusCode.MisdirectedRequest);
        using var post = await client.PostAsync("/", new StringContent("SET a 2"));
        post.StatusCode.ShouldBe(HttpStatusCode.MethodNotAllowed);
        (await node.AskAsync("GET a")).ShouldBe("1");
    }

    [Fact]
    public async Task The_page_loads_scripts_only_from_its_own_origin()
    {
        await using var node = await NodeUnderTest.StartAsync("n1");
        using var client = new HttpClient();
        using var answer = await client.GetAsync($"http://{node.Web}/");
        var page = await answer.Content.ReadAsStringAsync();
        string[] sources = [.. page.Split(" src=\"").Skip(1).Select(static rest => rest.Split('"')[0])];
        sources.ShouldNotBeEmpty();
        foreach (var source in sources)
        {
            source.ShouldStartWith("/page/");
            (await client.GetStringAsync($"http://{node.Web}{source}")).ShouldNotBeEmpty();
        }
        var policy = answer.Headers.GetValues("Content-Security-Policy").Single();
        policy.ShouldStartWith("default-src 'none'");
        policy.ShouldContain("; script-src 'self'; style-src 'self';");
        answer.Headers.Contains("Access-Control-Allow-Origin").ShouldBeFalse();
    }

    [Fact]
    public async Task A_node_whose_web_port_is_taken_says_so_and_serves()
    {
        await using var first = await NodeUnderTest.StartAsync("n1");
        var taken = first.Web.Split(':')[1];
        await using var second = await NodeUnderTest.StartAsync("n2", more: ["--set", $"kv.web.port={taken}"]);
        second.Web.ShouldBe("none");
        second.Output.ShouldContain("Set kv.web.port to another port");
        await second.WaitUntilReadyAsync(1);
    }
}
