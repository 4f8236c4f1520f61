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

/// <summary>Writes an ordinary backup of a past moment from nodes' histories; see docs/internals/restore.md.</summary>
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
        var format = _groups.Select(static group => group.Records.FormatNeeded)
            .Append(_definitions!.HasIndexes ? BackupFormat.IndexesVersion : BackupFormat.Version)
            .Append(BackupFormat.VersionNeededBy(pins)).Max();
        var (encoder, table) = (new BackupEncoder(_encoded, _momentMs, format), new ByteWriter());
        table.Pins(pins);
        if (!pins.IsEmpty)
            encoder.AddPins(table.Bytes);
        foreach (var (_, commands) in _definitions.Indexes)
            encoder.AddIndex(Encoding.Latin1.GetBytes(commands));
        foreach (var (_, code) in _definitions.Libraries)
            encoder.AddLibrary(Encoding.Latin1.GetBytes(code));
        return encoder;
    }

    private async Task ReplayAsync(string folder, Stream output, CancellationToken cancellation)
    {
        using var replay = Replays.Create(this, folder);
        await BackupRun.RunStepsAsync(StepsOf, FlushAsync, cancellation);
        Encoder.Complete();
        await FlushAsync();

        IEnumerable<int> StepsOf(int range) =>
            from part in _groups
            from batch in KeyBatches.Of(part.Records.Read(range), folder)
            from cost in replay.Steps(part.Cut, range, batch.Blocks)
            select cost;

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
