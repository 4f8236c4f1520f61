using System.Runtime.CompilerServices;
using System.Text;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Lifecycle;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Replication.Lifecycle;

/// <summary>
/// Compares every plan of <see cref="DiscardRule"/> with discards.txt. <c>KV_WRITE_PAGES=1</c> writes that file if it
/// is missing.
/// </summary>
public sealed class DiscardTableTests
{
    private const int NameWidth = 52;
    private const int CellWidth = 10;

    private const string Legend = """
        What a replica does about a finding (the headings), by its own data (rows) and its keyspace (columns).

          keep     keeps its data, and asks an operator      backup   rebuilds, and first sets the keyspace aside
          undo     first rolls its interrupted load back     held     rebuilds, and keeps only its held writes
          *        also forgets its old identity             nothing  rebuilds, and keeps nothing

        """;

    private static readonly Survivors Half = new(Witnesses: 1, new Voters(2)) { HaveAllCommits = true };

    private static readonly (string Name, Survivors Survivors)[] Peers =
    [
        ("a peer has all writes", new(Witnesses: 0, new Voters(3)) { HaveAllWrites = true }),
        ("1 of 2 voters has all commits", Half),
        ("1 of 3 voters has all commits", Half with { Voters = new(3) }),
        ("2 of 3 voters have all commits", Half with { Witnesses = 2, Voters = new(3) }),
        ("2 of 3 voters lack a commit", new(Witnesses: 2, new Voters(3))),
        ("there is no voter", Half with { Witnesses = 0, Voters = new(0) }),
    ];

    private static readonly (string Name, Finding Finding)[] Findings =
    [
        ("forgotten by the voters", new Finding.ForgottenByVote()),
        ("forgotten by an operator", new Finding.ForgottenByCommand()),
        ("dropped from the registry", new Finding.DroppedFromRegistry()),
        ("overruled after a fork", new Finding.Overruled(IsFork: true)),
        ("overruled after missed deletions", new Finding.Overruled(IsFork: false)),
        .. Peers.Select(static p => ($"missed deletions; {p.Name}", (Finding)new Finding.MissedDeletions(p.Survivors))),
        ("another database; an operator chose it", new Finding.OtherDatabase { IsChosen = true }),
        ("another database; its own was never written", new Finding.OtherDatabase { IsUnwritten = true }),
        ("another database; its own is an accident", new Finding.OtherDatabase { IsAccidental = true }),
        ("another database; nobody serves its own", new Finding.OtherDatabase { HasNoDonor = true }),
        ("another database; both are established", new Finding.OtherDatabase()),
        ("interrupted load", new Finding.InterruptedLoad()),
    ];

    private static readonly Holdings Durable = new(default) { CanBackUp = true };

    private static readonly (string Name, Holdings Holdings)[] Rows =
    [
        ("registered", Durable with { IsRegistered = true }),
        ("registered, nothing to back up", new(default) { IsRegistered = true }),
        ("registered, a vote is reserved", Durable with { IsRegistered = true, HasReservedVotes = true }),
        ("registered, holds writes", Durable with { IsRegistered = true, HoldsWrites = true }),
        ("registered, old copy in the folder", Durable with { IsRegistered = true, CanRollBack = true }),
        ("forgotten by the voters", Durable with { IsForgottenByVote = true }),
        ("not registered", Durable),
    ];

    [Fact]
    public void Every_plan_is_as_the_table_says()
    {
        var path = Path.Combine(Folder(), "discards.txt");
        var table = Print();

        if (!File.Exists(path) && Environment.GetEnvironmentVariable("KV_WRITE_PAGES") == "1")
            File.WriteAllText(path, table);
        table.ShouldBe(File.ReadAllText(path));
    }

    [Fact]
    public void Damage_is_judged_like_missed_deletions_unless_an_operator_accepts_it()
    {
        foreach (var (_, survivors) in Peers)
        {
            DiscardRule.Decide(new Finding.Damage(survivors, IsAccepted: false))
                .ShouldBe(DiscardRule.Decide(new Finding.MissedDeletions(survivors)));
            DiscardRule.Decide(new Finding.Damage(survivors, IsAccepted: true)).ShouldBe(DiscardVerdict.Chosen);
        }
    }

    private static string Folder([CallerFilePath] string here = "") => Path.GetDirectoryName(here)!;

    // Findings with the same plans share one block.
    private static string Print()
    {
        var text = new StringBuilder(Legend);
        foreach (var block in Findings.GroupBy(static f => PrintPlans(f.Finding), StringComparer.Ordinal))
        {
            text.Append('\n');
            foreach (var (name, finding) in block)
                text.Append(name.PadRight(NameWidth)).Append(PrintVerdict(finding)).Append('\n');
            text.Append(block.Key);
        }
        return text.ToString();
    }

    private static string PrintVerdict(Finding finding) =>
        DiscardRule.Plan(finding, Durable) is DiscardPlan.Rebuild rebuild
            ? $"{DiscardRule.Decide(finding)}, reported as {rebuild.Cause}"
            : $"{DiscardRule.Decide(finding)}";

    private static string PrintPlans(Finding finding)
    {
        var states = Enum.GetValues<KeyspaceState>();
        var lines = Rows.Select(row => PrintLine(
            row.Name,
            states.Select(state => PrintPlan(DiscardRule.Plan(finding, row.Holdings with { Keyspace = state })))));
        return string.Concat(lines.Prepend(PrintLine("", states.Select(static state => $"{state}"))));
    }

    private static string PrintLine(string name, IEnumerable<string> cells) =>
        ($"  {name}".PadRight(NameWidth) + string.Concat(cells.Select(static c => c.PadRight(CellWidth)))).TrimEnd()
        + "\n";

    private static string PrintPlan(DiscardPlan plan) => plan switch
    {
        DiscardPlan.RollBack => "undo",
        DiscardPlan.Rebuild { ForgetsItself: true } rebuild => PrintRemainder(rebuild.Remainder) + "*",
        DiscardPlan.Rebuild rebuild => PrintRemainder(rebuild.Remainder),
        _ => "keep",
    };

    private static string PrintRemainder(Remainder remainder) => remainder switch
    {
        Remainder.Backup => "backup",
        Remainder.HeldWrites => "held",
        _ => "nothing",
    };
}
