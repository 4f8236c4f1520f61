using System.Net;
using System.Text.Json;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Upgrade;

/// <summary>Checks the released names that only a running node shows.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class ReleasedNodeTests
{
    [Fact]
    public async Task Every_released_INFO_field_is_in_its_section()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(2);
        var node = cluster.Nodes[0];
        await node.WaitUntilWritableAsync();
        // Some fields appear only after the first key, call or error.
        await node.AskAllAsync(["SET a 1", "NOSUCHCOMMAND"]);
        var fields = new List<string>();
        await Eventually.AreTrueAsync(
            async () =>
            {
                fields = [.. Fields(await AskAsync(node, "INFO", "everything"))];
                return fields.Exists(static field => field.EndsWith(" peer0", StringComparison.Ordinal));
            },
            () => node.Output);
        ReleasedList.ShouldBeKept("info-fields.txt", fields);
    }

    [Fact]
    public async Task Every_released_CONFIG_parameter_exists()
    {
        await using var node = await NodeUnderTest.StartAsync("n1");
        var reply = await AskAsync(node, "CONFIG", "GET", "*");
        // After the array header, each parameter has four lines: a length, the name, a length and the value.
        ReleasedList.ShouldBeKept("config-parameters.txt", reply.Where(static (_, index) => index % 4 == 2));
    }

    [Fact]
    public async Task Every_released_route_answers()
    {
        await using var node = await NodeUnderTest.StartAsync("n1");
        await node.WaitUntilReadyAsync(members: 1);
        using var client = new HttpClient { BaseAddress = new Uri($"http://{node.Web}") };
        // RouteListTests checks that the description lists exactly the API's routes.
        var paths = JsonElement.Parse(await client.GetStringAsync("/api/v1/openapi.json")).GetProperty("paths");
        List<string> served =
        [
            .. from path in paths.EnumerateObject()
               from method in path.Value.EnumerateObject()
               where method.Value.ValueKind == JsonValueKind.Object
               select $"{method.Name.ToUpperInvariant()} {path.Name}",
        ];
        foreach (var route in ReleasedList.Read("routes.txt").Where(static route => route.StartsWith('/')))
        {
            using var response = await client.GetAsync(route);
            // The status behind the health checks is refreshed periodically, so it may still say "not ready".
            if (response.StatusCode is HttpStatusCode.OK or HttpStatusCode.ServiceUnavailable)
                served.Add(route);
        }
        ReleasedList.ShouldBeKept("routes.txt", served);
    }

    private static async Task<string[]> AskAsync(NodeUnderTest node, params string[] words)
    {
        var request = $"*{words.Length}\r\n" + string.Concat(words.Select(static w => $"${w.Length}\r\n{w}\r\n"));
        return (await node.TalkAsync(request)).Split("\r\n");
    }

    /// <summary>Gives <c>section field</c>, and <c>section field key</c> for a value like <c>a=1,b=2</c>.</summary>
    private static IEnumerable<string> Fields(string[] lines)
    {
        var section = "";
        foreach (var line in lines)
        {
            if (line.StartsWith("# ", StringComparison.Ordinal))
                section = line[2..];
            if (line.Split(':', 2) is not [var name, var value])
                continue;
            yield return $"{section} {name}";
            foreach (var pair in value.Split(',').Where(static p => p.Contains('=', StringComparison.Ordinal)))
                yield return $"{section} {name} {pair.Split('=')[0]}";
        }
    }
}
