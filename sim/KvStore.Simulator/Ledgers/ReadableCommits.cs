using KvStore.Core;
using KvStore.Core.Log;
using KvStore.Core.Log.Reading;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Persisting;
using KvStore.Core.Versioning;
using KvStore.Node.Log;

namespace KvStore.Simulator.Ledgers;

/// <summary>The commits that are intact in one set of files: applied in a valid record, or as the last tail.</summary>
internal sealed class ReadableCommits : LogItemSink
{
    private readonly SalvageReader _reader;
    private readonly IncarnationId _origin;
    private int _gapsAmongEntries;

    private ReadableCommits(SalvageReader reader, IncarnationId origin) => (_reader, _origin) = (reader, origin);

    /// <summary>The version of each committed mutation in the log, by its number.</summary>
    public Dictionary<long, VersionStamp> Applied { get; } = [];

    /// <summary>Likewise of the last tail.</summary>
    public Dictionary<long, VersionStamp> Tail { get; } = [];

    public VersionStamp TailTerm { get; private set; }

    /// <summary>The position of the complete keyspace that recovery finds; null for none.</summary>
    public VersionVector? Keyspace { get; private set; }

    /// <summary>The last commit that a snapshot or a sync session covers.</summary>
    public long Prefix { get; private set; }

    /// <summary>The blocks that this keyspace lacks.</summary>
    public LostBlocks Lost { get; private set; } = new();

    /// <summary>Reads the files, and changes nothing.</summary>
    /// <param name="disk">The files.</param>
    /// <param name="origin">The origin of the commits.</param>
    /// <param name="scratch">A new replica with the folder's identity.</param>
    /// <param name="isKept">Whether a repair has kept the files. Their keyspace can then only be merged.</param>
    public static ReadableCommits Read(IDisk disk, IncarnationId origin, Replica scratch, bool isKept)
    {
        using var reader = new SalvageReader(disk.Files, disk.Open, scratch.Persistence.Folder);
        var commits = new ReadableCommits(reader, origin);
        while (!reader.Step(int.MaxValue, commits))
        {
        }
        if (!isKept && IsComplete(disk, scratch))
            (commits.Keyspace, commits.Lost) = (scratch.Status.Vector(), scratch.Persistence.LostBlocks);
        if (commits._gapsAmongEntries > 0 && commits.Lost.IsEmpty)
            commits.Prefix = 0;
        return commits;
    }

    public override void Apply(LogItem item)
    {
        switch (item)
        {
            case MutationsItem { Message: var message } when message.Origin == _origin:
                Add(Applied, message);
                break;
            case TailItem { Proposal: var proposal }:
                Tail.Clear();
                Add(Tail, proposal.Entry);
                TailTerm = proposal.Term;
                break;
            case EntriesItem when _reader.IsInSnapshot:
                _gapsAmongEntries = _reader.Gaps;
                break;
            // A position stands for the records before it.
            case CoveredItem covered when _reader.Gaps == _gapsAmongEntries:
                Prefix = Math.Max(Prefix, covered.Vector[_origin].Number);
                break;
            case RebuildItem or IdentityItem { BeginsRebuild: true }:
                Applied.Clear();
                Tail.Clear();
                Prefix = 0;
                break;
            default:
                break;
        }
    }

    private static bool IsComplete(IDisk disk, Replica scratch)
    {
        using var recovery = new Recovery(disk, scratch.Persistence.Folder) { DefersDamage = true };
        while (!StartupRecovery.Replay(recovery, scratch))
        {
        }
        return scratch.Status.IsComplete;
    }

    private static void Add(Dictionary<long, VersionStamp> versions, Mutations message)
    {
        var number = message.First;
        for (var records = new SingleRecords(message.Records.Span, message.Origin); records.MoveNext();)
        {
            if (records.Index == 0)
                versions[number++] = records.Current.Version;
        }
    }
}
