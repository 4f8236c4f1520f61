using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Consensus;

/// <summary>The safety of Paxos: all leaders that commit a number commit the same mutation under it.</summary>
internal sealed class EntriesAreDecidedOnce(RunView view) : StrongInvariant(view)
{
    private readonly List<(RunView Group, TimeSpan At, string Text)> _conflicts = [];

    public override string Name => "entries are decided once";

    public override void OnAccepted(Written written)
    {
        if (written.IsCommitted)
            Checked();
    }

    public override void OnContradicted(Written known, Written published)
    {
        if (!known.IsCommitted)
            return;
        _conflicts.Add((View.Of(known), View.Now, $"{known} was committed, and then {published}"));
        // Whether a majority has lost its data shows only later.
        if (!View.Plan.HasDisasters)
            Fail(_conflicts[0].Text);
    }

    public override void AtEnd()
    {
        foreach (var (group, at, text) in _conflicts)
        {
            if (at < group.Majority.SoundUntil)
                Fail(text);
            Excuse("a majority lost its data");
        }
    }
}
