namespace KvStore.EndToEnd.Tests.Processes;

/// <summary>What an operator would say of the data: <c>kv verify</c>, run as the operator runs it.</summary>
internal static class Verification
{
    /// <summary>
    /// All nodes that this one knows have the same data, slot by slot. What is still on its way is waited for.
    /// </summary>
    public static async Task ShouldBeIdenticalAsync(this NodeUnderTest node, int nodes = 1, int groups = 1)
    {
        var output = "";
        await Eventually.AreTrueAsync(
            async () =>
            {
                await using var kv = ProductProcess.Start("kv", "verify", "--at", $"{node.GatewayPort}");
                await kv.WaitForExitAsync();
                output = kv.Output;
                var lines = output.Split('\n');
                // With several groups, each has its own verdict, and every line begins with the group.
                var verdict = nodes == 1 ? "identical: there is one node" : "identical";
                return lines.Length == nodes + groups
                    && lines.Count(line => line.Split(" | ")[^1] == verdict) == groups;
            },
            () => $"kv verify says:\n{output}\n{node.Output}");
    }
}
