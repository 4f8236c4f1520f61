using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Entries;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Streams;

namespace KvStore.Core.Replication.Consistency;

/// <summary>
/// All that stands behind the levels above one: who votes, what this replica's voter holds and promises, and what its
/// coordinators ask.
/// </summary>
internal sealed class Quorum
{
    private readonly ReplicaContext _context;
    private readonly Voter _voter;
    private readonly VoterPromises _promises;

    public Quorum(
        ReplicaContext context,
        Lifecycle lifecycle,
        LogQueue log,
        ClockReservation clock,
        Durability durability,
        Registrations registrations,
        Peers peers,
        Contents contents,
        Origins origins,
        MutationStream stream,
        ClientWrites writes)
    {
        _context = context;
        Electorate = new(context, lifecycle, log, clock, registrations, peers);
        var entries = new QuorumEntries(log, contents, stream);
        _promises = new(context, clock, Electorate, registrations, peers, origins);
        _voter = new(context, log, durability, Electorate, entries, origins, _promises);
        Coordinator = new(context, Electorate, entries, _voter, origins);
        Proposer = new(context, clock, Electorate, entries, _voter, Coordinator, writes);
    }

    /// <summary>Who votes.</summary>
    public Electorate Electorate { get; }

    /// <summary>Asks for levels quorum and all.</summary>
    public Coordinator Coordinator { get; }

    /// <summary>Asks for level linearizable.</summary>
    public Proposer Proposer { get; }

    /// <summary>True while a question to the voters waits for the next flush.</summary>
    public bool NeedsFlush => Coordinator.NeedsFlush || Proposer.NeedsFlush;

    /// <summary>Whether a coordinator waits for what was written to be synced, whatever the policy.</summary>
    public bool AwaitsSync => _voter.AwaitsSync;

    /// <summary>Keys that are promised to coordinators.</summary>
    public int OpenPromises => _promises.Open;

    /// <summary>Time has passed.</summary>
    public void Check()
    {
        Electorate.Check();
        _promises.Check();
        Coordinator.Check();
        Proposer.Check();
    }

    /// <summary>Sends the questions that wait. Behind the mutations that they are about.</summary>
    public void Flush()
    {
        _voter.NoteApplied();
        Proposer.EndBallots();
        Coordinator.Flush();
        Proposer.Ask();
    }

    /// <summary>Takes in a question or an answer of another replica's voter or coordinator.</summary>
    public void Receive(PeerMessage message)
    {
        switch (message)
        {
            case QuorumRead question:
                if (_voter.Report(question) is { } answer)
                    _context.Outbox.SendAtOnce(question.Replica, answer);
                break;
            case QuorumReport report:
                Coordinator.OnReport(report);
                Proposer.OnReport(report);
                break;
            case QuorumHold question:
                _voter.Hold(question);
                break;
            case QuorumHeld held:
                Coordinator.OnHeld(held);
                break;
            default:
                break;
        }
    }

    /// <summary>All that was written so far is about to be synced.</summary>
    public void SyncStarting() => _voter.SyncStarting();

    /// <summary>It is synced.</summary>
    public void SyncDone() => _voter.SyncDone();

    /// <summary>A start that did not find it would miss it: now others may count on it.</summary>
    public void SyncClaimed()
    {
        _voter.SyncClaimed();
        Coordinator.TakeOwn();
        Proposer.AnswerPromisable();
    }
}
