using System.Text;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Replicas;

/// <summary>
/// A replica that says that it has all that a client has seen on another shows the client nothing older: for each entry
/// that the other had when it gave the token, it has that one or a newer one. Unless the other gives up what it has
/// later: a client that has read it there has read what is not so.
/// </summary>
internal sealed class SessionHonesty(RunView view) : Invariant(view)
{
    /// <summary>A client that goes to another node does it soon, and tokens are looked at every second.</summary>
    private static readonly TimeSpan Kept = TimeSpan.FromSeconds(8);

    /// <summary>One token in so many is kept to the end, when origins may be gone.</summary>
    private const int KeptToTheEnd = 5;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    private readonly List<Seen> _seen = [];
    private readonly List<(Machine Giver, string Text)> _objections = [];
    private TimeSpan _next;
    private int _given;

    public override string Name => "session honesty";

    // Until then, a replica that gave a token may still discard its contents.
    public override bool NeedsRest => true;

    public override void OnRebuildBegun(Machine machine)
    {
        _seen.RemoveAll(s => s.HeldBy[0] == machine);
        _objections.RemoveAll(o => o.Giver == machine);
    }

    // No reply has shown those writes, so no client has such a token.
    public override void OnTruncating(Machine machine, TruncationItem truncation) => OnRebuildBegun(machine);

    public override void AtEnd()
    {
        if (_objections.Count > 0)
            FailUnless(View.Cluster.Operator.HasSplitHistory ? "a token met two histories" : null, _objections[0].Text);
    }

    public override void AtCheckpoint(Machine machine)
    {
        var replica = machine.Process!.Replica!;
        if (!replica.Ready)
            return;
        _seen.RemoveAll(s => !s.IsKept && View.Now > s.At + Kept);
        foreach (var seen in _seen)
        {
            if (seen.HeldBy.Contains(machine) || replica.Quorum.StandingOf(seen.Token) != SessionStanding.Held)
                continue;
            seen.HeldBy.Add(machine);
            Checked();
            if (!replica.Data.Flushes.Covers(seen.Flushes))
                Object(
                    seen,
                    $"{machine} has all of a session, it says, that has seen all deleted under {seen.Flushes}");
            foreach (var (name, version) in seen.Entries)
            {
                if (!Dominance.Holds(View, replica, name, version))
                    Object(
                        seen,
                        $"{machine} has all of a session, it says, that has seen {name} under {version} "
                        + $"on {seen.HeldBy[0]} at {seen.At.TotalSeconds:F1} s");
            }
        }
        if (View.Now < _next)
            return;
        _next = View.Now + Pause;
        var list = new Listing([]);
        NodeInspection.KeyspaceOf(replica).Scan(0, int.MaxValue, Keyspace.Everything, ref list);
        _seen.Add(
            new Seen([machine], View.Now, Carried(replica.Quorum.Session()), replica.Data.Flushes, list.Entries)
            {
                IsKept = ++_given % KeptToTheEnd == 0,
            });
    }

    private void Object(Seen seen, string text) => _objections.Add((seen.HeldBy[0], text));

    // As a client carries it.
    private static SessionToken Carried(SessionToken token) =>
        SessionToken.Parse(Encoding.ASCII.GetBytes(token.ToString()))!;

    private sealed record Seen(
        List<Machine> HeldBy,
        TimeSpan At,
        SessionToken Token,
        FlushVersions Flushes,
        List<(string Name, VersionStamp Version)> Entries)
    {
        public bool IsKept { get; init; }
    }

    private readonly record struct Listing(List<(string Name, VersionStamp Version)> Entries) : IEntryVisitor
    {
        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) =>
            Entries.Add((Encoding.Latin1.GetString(key), entry.Version));
    }
}
