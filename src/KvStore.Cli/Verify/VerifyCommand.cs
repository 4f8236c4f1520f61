using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Groups;
using KvStore.Cli.Printing;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Verify;

/// <summary>
/// Runs <c>kv verify</c>: compares the data of nodes by their digests, and finds the slots and keys in which they
/// differ.
/// </summary>
internal sealed class VerifyCommand(CommandLine line, Terminal terminal)
{
    /// <summary>Differing slots whose keys are listed. Who has more wants a repair and not a list.</summary>
    private const int SlotsListed = 3;

    /// <summary>Between two looks a write has reached every node that it can reach.</summary>
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(500);

    /// <summary>Runs the comparison and returns the exit code.</summary>
    public Task<int> RunAsync() => line.Data!.Words switch
    {
        [] => VerifyClusterAsync(line),
        // Compared with itself alone, a node of any cluster would be identical.
        [var only] => VerifyClusterAsync(line.At(Endpoint.Take([only], out _))),
        _ => VerifyAsync(Given(), terminal),
    };

    private Task<int> VerifyClusterAsync(CommandLine asked) => new GroupRunner(asked, terminal).OnEachAsync(
        async (connection, group, output) =>
        {
            var members =
                group?.Nodes.Select(node => new VerifiedNode(node.Name, node.Gateway, line.Access, node)).ToList()
                ?? await AskedAsync(connection, asked.Endpoint!);
            var isComplete = true;
            foreach (var name in await AwayReplicas.FindAsync(connection, members.Select(static node => node.Name)))
            {
                output.WriteError($"kv: {name} is not compared: it is away");
                isComplete = false;
            }
            return Math.Max(await VerifyAsync(members, output), line.Data!.ExitCodeOf(isComplete));
        });

    private async Task<int> VerifyAsync(List<VerifiedNode> nodes, Terminal output)
    {
        try
        {
            await Task.WhenAll(nodes.Select(n => n.LookAsync(line.Timeout)));
            var groups = nodes.Select(static n => n.Digest?.Find("group")?.ToString()).OfType<string>();
            if (groups.Distinct(StringComparer.Ordinal).ToList() is [var one, var other, ..])
                throw new FailedException($"groups {one} and {other} store different keys: name nodes of one group");
            var report = new VerifyReport(nodes);
            await CompareAsync([.. nodes.Where(static n => n.Problem is null)], report);
            report.Print(line.Json, output);
            return report.IsIdentical ? ExitCode.Ok : ExitCode.ErrorReply;
        }
        finally
        {
            foreach (var node in nodes)
                node.Dispose();
        }
    }

    private List<VerifiedNode> Given()
    {
        var nodes = new List<VerifiedNode>();
        foreach (var word in line.Data!.Words)
            nodes.Add(new VerifiedNode(word, Endpoint.Take([word], out _).ToString(), line.Access));
        return nodes;
    }

    // The node that is asked is reached as it just was, which may be through a tunnel.
    private async Task<List<VerifiedNode>> AskedAsync(NodeConnection connection, Endpoint asked)
    {
        var self = (await connection.AskAsync("KVDATA", "DIGEST")).Text("name");
        var members = (await connection.AskAsync("KVDATA", "NODES")).Items;
        var nodes = new List<VerifiedNode>();
        foreach (var member in members)
        {
            var name = member.Text("name");
            nodes.Add(
                new VerifiedNode(
                    name.Length > 0 ? name : member.Text("address"),
                    name == self ? asked.ToString() : GroupNode.GatewayOf(member),
                    line.Access));
        }
        return nodes;
    }

    private async Task CompareAsync(List<VerifiedNode> nodes, VerifyReport report)
    {
        if (nodes.Select(static n => n.Digest!.Text("digest")).Distinct(StringComparer.Ordinal).Count() <= 1)
        {
            report.Verdict = Verdict.Identical;
            return;
        }
        var comparison = new SlotComparison();
        using var progress = new Progress(terminal);
        try
        {
            comparison.Add(await LookAsync(nodes));
            while (!comparison.IsOver)
            {
                progress.Show($"{comparison.Open} slots differ; checking again");
                await terminal.Pause(BetweenLooks);
                comparison.Add(await LookAsync(nodes));
            }
            progress.Clear();
            report.Verdict = comparison.IsIdentical ? Verdict.Identical
                : comparison.Differing.Count > 0 ? Verdict.Differs
                : Verdict.Unsettled;
            report.Differing = comparison.Differing;
            foreach (var slot in comparison.Differing.Where(static s => s != SlotComparison.FlushVersion).Take(SlotsListed))
                report.Slots.Add(await DifferingSlot.FindAsync(slot, nodes));
        }
        catch (Exception error) when (error is NoConnectionException or RefusedException)
        {
            progress.Clear();
            report.Problem = error.Message;
        }
    }

    private async Task<IReadOnlyDictionary<int, string[]>> LookAsync(List<VerifiedNode> nodes)
    {
        var unequal = new Dictionary<int, string[]>();
        await Task.WhenAll(nodes.Select(n => n.LookAsync(line.Timeout)));
        if (nodes.Find(static n => n.Problem is not null) is { } lost)
            throw new NoConnectionException($"{lost.Name}: {lost.Problem}");
        Add(unequal, SlotComparison.FlushVersion, [.. nodes.Select(static n => n.Digest!.Text("floor"))]);
        var partitions = await Task.WhenAll(nodes.Select(static n => n.PartitionsAsync()));
        for (var partition = 0; partition < partitions[0].Length; partition++)
        {
            if (IsEqual(At(partitions, partition)))
                continue;
            var slots = await Task.WhenAll(nodes.Select(n => n.SlotsAsync(partition)));
            for (var slot = 0; slot < slots[0].Length; slot++)
                Add(unequal, (partition * slots[0].Length) + slot, At(slots, slot));
        }
        return unequal;
    }

    private static void Add(Dictionary<int, string[]> unequal, int slot, string[] digests)
    {
        if (!IsEqual(digests))
            unequal.Add(slot, digests);
    }

    private static string[] At(string[][] digests, int index) =>
        [
            .. digests.Select(
                d => index < d.Length
                    ? d[index]
                    : throw new NoConnectionException(
                        "the nodes partition their data differently: do they run the same version?")),
        ];

    private static bool IsEqual(string[] digests) => Array.TrueForAll(digests, d => d == digests[0]);
}
