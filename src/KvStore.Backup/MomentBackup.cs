using System.Buffers;
using System.Text;
using KvStore.Core.Backup;
using KvStore.Core.Binary;
using KvStore.Core.Replication.Backups;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.History;
using KvStore.History.Replay;

namespace KvStore.Backup;

// Restoring a moment. Point-in-time recovery replays a snapshot and the log after it, up to a cut. This happens outside
// the store, from the kept files of any nodes (see HistoryRetention), and the result is an ordinary backup.
// 1. Survey. SourceSurvey reads each node's oldest snapshot and its log. It keeps no keys, only the version vector, the
//    slot map and the time markers. Timeline combines the results into restorable spans and times of flushes.
// 2. Choose. For each group, CutChoice takes the node that had applied the most mutations at the moment.
// 3. Sort. CutReader reads that node's newest snapshot that had ended by the moment, and its log up to the cut. The
//    records go into a temporary file, by range.
// 4. Replay. CopyReplay merges one batch at a time, as for an exact backup (BackupRun). Expiry is judged at the moment.
//    The backup also gets the libraries, indexes and pins of the cut, but no users or settings.
//
// The files are read with recovery's own parts (RecordParser, SegmentChain and ItemReplay), and RestoreAgreementTests
// compares the two results. The time is linear in the logs of all nodes plus the snapshots read. The memory is that of
// an exact backup, plus the longest log record.
//
// A cut lies between log items, and a transaction is in one item. Entries that were accepted but not committed are
// ignored. Each node is cut by its own clock. A running node names its group. For other sources, the survey looks up
// the generation of the data in the slot maps.
// * A node that was down or loading does not cover the moment. A process that has ended counts as down after its last
//   marker.
// * If a node had a gap or was in a sync session, its cut goes back to before that, by at most 2 s.
// * If the groups disagreed about the owners of keys, those with the newer slot map go back to before it, by at most 2
//   s. Each group supplies only the keys that it owned.
// * If a large removal was running, the backup has the keys that were left.
//
// After a missing or damaged file, a node's history begins again with its next snapshot. A damaged snapshot is replaced
// by an older one, or by a node that has all the same writes. If nothing covers the moment, the error names such files
// and the restorable spans. The moment "latest" is refused only if the end of a log cannot be read.
//
// The time of a flush is the earliest at which any node logged it. As a moment, that millisecond means "before this
// flush": each log is cut at the item with the flush's version, whatever its clock said. Writes in the same item, which
// were not acknowledged when the flush ran, are left out with it. Equal flushes in different groups within 2 s count as
// one. Another node's time of that flush, up to 2 s later, means the same, but "latest" never does. A flush drops the
// indexes in an item of its own, which may come first, so a drop of the last indexes just before it is left out too.
//
// A flush deletes key by key during a slot move, or beside other large databases. So the node that runs it logs a
// FlushMarkerItem with the database and the version of the first deletion. The flush counts only if that mutation
// follows, because a draft can be discarded. The other nodes' logs are cut before they have applied it.

/// <summary>Writes an ordinary backup of a past moment from nodes' histories.</summary>
public sealed class MomentBackup : IEntryVisitor, IDisposable
{
    private readonly List<(CopyCut Cut, Spool Records)> _groups = [];
    private readonly ArrayBufferWriter<byte> _encoded = new();
    private readonly KeyCounter _keys = new();
    private readonly long _momentMs;
    private readonly Action<string>? _progress;
    private DefinitionSet? _definitions;

    private MomentBackup(long momentMs, Action<string>? progress) => (_momentMs, _progress) = (momentMs, progress);

    private BackupEncoder Encoder => field ??= Begin();

    /// <summary>Writes the backup, and returns the number of its keys.</summary>
    /// <param name="sources">The histories of any nodes of one cluster.</param>
    /// <param name="moment">The time. One of <see cref="Timeline.Flushes"/> means just before that flush.</param>
    /// <param name="path">The new file. Its folder also gets the temporary files.</param>
    /// <param name="progress">Is told the progress, in words.</param>
    /// <param name="cancellation">Stops the work, and leaves no file.</param>
    /// <exception cref="BackupException">No intact history covers the moment, or the file exists.</exception>
    public static async Task<long> WriteAsync(
        IEnumerable<IHistorySource> sources, DateTimeOffset moment, string path, Action<string>? progress = null,
        CancellationToken cancellation = default)
    {
        var choice = new MomentChoice([.. sources]);
        return await WriteAsync(choice, moment, path, progress, cancellation);
    }

    /// <inheritdoc/>
    public void Dispose() => Discard();

    void IEntryVisitor.Visit(ReadOnlySpan<byte> key, in EntryView entry)
    {
        Encoder.Add(EntryRecord.Of(key, entry));
        _keys.Add(key);
    }

    /// <summary>Writes the backup of a moment, or with null of the latest one.</summary>
    internal static async Task<long> WriteAsync(
        MomentChoice choice, DateTimeOffset? moment, string path, Action<string>? progress,
        CancellationToken cancellation)
    {
        BackupFile.ThrowIfExists(path);
        await choice.SurveyAsync(moment, progress, cancellation);
        using var backup = new MomentBackup(choice.Time.ToUnixTimeMilliseconds(), progress);
        var folder = Path.GetDirectoryName(Path.GetFullPath(path))!;
        while (await backup.SpoolAsync(choice.Cuts, choice.IsFlush, folder) is { } failed)
            choice.Replace(failed);
        await BackupFile.WriteAsync(
            path, (file, token) => backup.ReplayAsync(folder, file, token), excludesGroup: false, cancellation);
        return backup._keys.Count;
    }

    private void Discard()
    {
        _groups.ForEach(static group => group.Records.Dispose());
        _groups.Clear();
        _definitions = null;
    }

    // Returns null, or the group whose log could not be read.
    private async Task<string?> SpoolAsync(Dictionary<string, LogCut> cuts, bool isFlush, string folder)
    {
        Discard();
        foreach (var (group, cut) in cuts)
        {
            var spool = new Spool(folder) { IsOfLog = true };
            var partBytes = new ReplicaSettings().FramedValueBytes();
            _groups.Add((new(_momentMs, VersionStamp.None, partBytes, cut.Map.Pins, cut.Map[group].Owned), spool));
            var reader = new CutReader(_momentMs, isFlush, block => Sort(block, spool), () => spool.Discard(null));
            if (!await reader.TryReadAsync(cut))
                return group;
            _definitions = _definitions?.Split().Merge(reader.Definitions.Split()) ?? reader.Definitions;
        }
        return null;
    }

    private void Sort(ReadOnlyMemory<byte> block, Spool spool)
    {
        spool.Add(block);
        _progress?.Invoke($"sorting: {spool.Length >> 20} MiB");
    }

    private BackupEncoder Begin()
    {
        // A pin without a group was being removed.
        var pins = new PinTable(_groups[0].Cut.Pins.All.Where(static pin => pin.Group.Length > 0));
        var (encoder, table) = (new BackupEncoder(_encoded, _momentMs), new ByteWriter());
        table.Pins(pins);
        if (!pins.IsEmpty)
            encoder.AddPins(table.Bytes);
        foreach (var (_, commands) in _definitions!.Indexes)
            encoder.AddIndex(Encoding.Latin1.GetBytes(commands));
        foreach (var (_, code) in _definitions.Libraries)
            encoder.AddLibrary(Encoding.Latin1.GetBytes(code));
        return encoder;
    }

    private async Task ReplayAsync(string folder, Stream output, CancellationToken cancellation)
    {
        using var replay = new BatchReplay(this, folder);
        await BackupRun.RunStepsAsync(StepsOf, FlushAsync, cancellation);
        Encoder.Complete();
        await FlushAsync();

        IEnumerable<int> StepsOf(int range) =>
            _groups.SelectMany(part => replay.Steps(part.Cut, range, part.Records.Read(range)));

        async Task FlushAsync()
        {
            _progress?.Invoke($"{_keys.Count} keys");
            if (_encoded.WrittenCount > 0)
            {
                await output.WriteAsync(_encoded.WrittenMemory, cancellation);
                _encoded.ResetWrittenCount();
            }
        }
    }
}
