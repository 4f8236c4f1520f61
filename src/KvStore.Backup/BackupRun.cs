using System.Buffers;
using KvStore.Client;
using KvStore.Core;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Backup;

// Exact backups. A backup is a fuzzy checkpoint plus a redo log, as in recovery. The node only copies bytes (Copies).
// This reader merges them, so the file has each live entry once.
// 1. Copy. A node of each group walks its entries, tombstones included, in pages (OpenCopy). It queues every change to
//    the ranges that the walk has reached, once that change can no longer be undone. Each page takes a part of the
//    queue along. The reader sorts both into temporary files by range.
// 2. Cut. After the walk, a page that empties the queue ends in a cut: the node's time, flush version and slots. Pages
//    are read between commands, never within a transaction or draft. There is no cut while an open origin has a gap or
//    entries beyond its number, as during a sync session, or while a value is missing or a removal runs.
// 3. Replay. For each range, the reader merges the records by version in a scratch replica, and writes what clients
//    would see there at the time of the cut (CopyReplay).
//
// A large range is first divided into batches of whole keys (KeyBatches). A key that is too large for a batch is
// divided by the names of its members (LargeKey), replayed a part at a time, and read from a sorted file (MemberFile).
// A restore and an undo use the same batches, and read a large key from its batch again while they send it.
//
// While the copy runs:
// * Slots may move. A copy has all keys of its node, and the cut says which count. The reader goes on until the cuts
//   give each key one owner (ExactCopy).
// * After FLUSHALL, the cut's flush version hides what was read before, and the walk begins its range again.
// * Keys may expire. Their expiry entries are not collected until the walk has finished its range.
// * The copy ends with TRYAGAIN, and the reader starts again, if the queue grows too long, the node rebuilds or finds
//   corrupt memory, or no page is read for too long.
//
// Before a copy begins, its node must get new statuses from a majority of its voters, so that writes which it has
// missed show as gaps (SourceCheck). If they stay silent, the copy begins anyway, with a warning. Users, settings and
// pins are read before the keys, and function libraries after them.
//
// Where no exact copy can be had, FuzzyCopy reads the live entries instead. A download without temporary files sends
// its pages as they come, so it breaks off if a range moves or loses its node half way.
//
// The RDB files of SAVE and SYNC come from the same copy (ExactSnapshot). After the replay of a batch, RdbSnapshot
// writes its keys from the scratch replica: streams, documents and modules' values as DUMP does (DumpOutput), and the
// others member by member. ArchiveUploader describes the continuous archive.

/// <summary>
/// One backup of all groups, for <c>kv backup</c>, the console and the schedule. <see cref="ReadAsync"/> copies the
/// nodes' pages into temporary files, and <see cref="WriteAsync"/> turns those into the backup.
/// </summary>
/// <param name="cluster">The nodes.</param>
/// <param name="createdAtMs">The time for the file's header, in Unix milliseconds.</param>
public sealed class BackupRun(BackupCluster cluster, long createdAtMs) : IEntryVisitor, IDisposable
{
    /// <summary>A few milliseconds. A node's actors share the thread pool with its backups.</summary>
    private const int EntriesPerSlice = 16 * 1024;

    private readonly ArrayBufferWriter<byte> _encoded = new();
    private readonly KeyCounter _keys = new();
    private readonly SourceCheck _sources = new(cluster);
    private ExactCopy? _exact;
    private Spool? _fuzzy;
    private string? _folder;

    /// <summary>Whether to add the users, with the hashes of their passwords.</summary>
    public bool IncludesUsers { get; init; }

    /// <summary>Whether to add the settings that CONFIG SET has changed for the whole cluster.</summary>
    public bool IncludesSettings { get; init; }

    /// <summary>Is told if the users or settings may not be listed. Without it, the backup then fails.</summary>
    public Action<string, Reply>? OnOmitted { get; init; }

    /// <summary>Whether to fail rather than make a backup that is not exact, or lacks the libraries.</summary>
    public bool MustBeExact { get; init; }

    /// <summary>Is told the progress, in words.</summary>
    public Action<string>? Report { get; init; }

    /// <summary>Why the backup is not exact; null if it is.</summary>
    public string? Inexactness { get; private set; }

    /// <summary>Why the backup may lack writes that were acknowledged before it began; null otherwise.</summary>
    public string? Staleness => _sources.Staleness;

    /// <summary>The error because of which the backup has no function libraries; null if there was none.</summary>
    public Reply? LibraryRefusal { get; private set; }

    /// <summary>The keys written so far.</summary>
    public long Keys => _keys.Count;

    /// <summary>The bytes written so far.</summary>
    public long Length => Encoder.Length;

    private BackupEncoder Encoder => field ??= new(_encoded, createdAtMs);

    /// <summary>Reads the cluster.</summary>
    /// <param name="folder">
    /// The folder for temporary files. With null, <see cref="WriteAsync"/> reads the keys, and the backup is not exact.
    /// </param>
    /// <exception cref="BackupRefusedException">A node refuses.</exception>
    /// <exception cref="BackupInterruptedException">A group stays unavailable.</exception>
    /// <exception cref="BackupException">It must be exact, and cannot be.</exception>
    public async Task ReadAsync(string? folder)
    {
        // First, so that a missing permission shows at once.
        var users = IncludesUsers ? await ListAsync("users", "ACL", "LIST") : [];
        var settings = IncludesSettings ? await ListAsync("settings", "KVDATA", "SETTINGS") : [];
        if (folder is null)
            await cluster.RetryAsync(CheckSourcesAsync);
        else
            (_exact, _fuzzy, _folder) = (new(cluster, _sources, folder, ReportBytes), new(folder), folder);
        Inexactness = _exact is null ? "there is no folder for temporary files" : await _exact.ReadAsync();
        if (Inexactness is not null && MustBeExact)
            throw new BackupException($"no exact backup can be made now: {Inexactness}");
        if (Inexactness is not null && _fuzzy is not null)
            await new FuzzyCopy(cluster, _fuzzy.Discard, SpoolAsync).ReadAsync();
        AddConfiguration(users, settings);
        await AddLibrariesAsync();
    }

    /// <summary>Writes the backup, after <see cref="ReadAsync"/>. If that had a folder, this needs no node.</summary>
    public async Task WriteAsync(Stream output, CancellationToken cancellation)
    {
        await (_exact is null ? StreamAsync(output, cancellation) : ReplayAsync(output, cancellation));
        Encoder.Complete();
        await FlushAsync(output, cancellation);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _exact?.Dispose();
        _fuzzy?.Dispose();
    }

    void IEntryVisitor.Visit(ReadOnlySpan<byte> key, in EntryView entry) => Add(EntryRecord.Of(key, entry));

    private void ReportBytes(long bytes) => Report?.Invoke($"{bytes} bytes read");

    private Task SpoolAsync(ReadOnlyMemory<byte> records)
    {
        _fuzzy!.Add(records);
        ReportBytes(_fuzzy.Length);
        return Task.CompletedTask;
    }

    private Task StreamAsync(Stream output, CancellationToken cancellation)
    {
        (int? Range, long Entries) sent = default;
        return new FuzzyCopy(cluster, Begin, SendAsync).ReadAsync();

        void Begin(int? range) => sent = range == sent.Range && sent.Entries > 0
            ? throw new BackupException("slots have moved or lost their node after some of their keys were sent")
            : (range, 0);

        Task SendAsync(ReadOnlyMemory<byte> records)
        {
            sent.Entries += AddAll(records);
            return FlushAsync(output, cancellation);
        }
    }

    private async Task ReplayAsync(Stream output, CancellationToken cancellation)
    {
        using var replay = new BatchReplay(this, _folder!);
        await RunStepsAsync(range => StepsOf(range, replay), () => FlushAsync(output, cancellation), cancellation);
    }

    /// <summary>Runs the steps of all ranges, and gives up the thread between slices.</summary>
    internal static async Task RunStepsAsync(
        Func<int, IEnumerable<int>> stepsOf, Func<Task> afterStep, CancellationToken cancellation)
    {
        var entries = 0;
        foreach (var cost in Enumerable.Range(0, RangeSet.Ranges).SelectMany(stepsOf))
        {
            cancellation.ThrowIfCancellationRequested();
            if ((entries += cost) >= EntriesPerSlice)
            {
                entries = 0;
                await Task.Yield();
            }
            await afterStep();
        }
    }

    private async Task FlushAsync(Stream output, CancellationToken cancellation)
    {
        Report?.Invoke($"{Keys} keys");
        if (_encoded.WrittenCount == 0)
            return;
        await output.WriteAsync(_encoded.WrittenMemory, cancellation);
        _encoded.ResetWrittenCount();
    }

    private IEnumerable<int> StepsOf(int range, BatchReplay replay) => Inexactness is null
        ? _exact!.Groups.SelectMany(group => group.Replay(replay, range))
        : _fuzzy!.Read(range).Blocks.Select(AddAll);

    private int AddAll(ReadOnlyMemory<byte> records)
    {
        var count = 0;
        for (var rest = records.Span; !rest.IsEmpty; count++)
            Add(EntryRecord.Read(ref rest, IncarnationId.None));
        return count;
    }

    private void Add(scoped in EntryRecord record)
    {
        Encoder.Add(record);
        _keys.Add(record.Key);
    }

    private async Task CheckSourcesAsync() => await _sources.RunAsync(
        (await cluster.ListPartsAsync()).Select(static part => part.Group).Distinct(StringComparer.Ordinal));

    private async Task<IReadOnlyList<Reply>> ListAsync(string what, string command, string subcommand)
    {
        if (OnOmitted is null)
            return (await cluster.AskAsync(null, command, subcommand)).Items;
        var list = await cluster.SendAsync(null, command, subcommand);
        if (!list.IsError)
            return list.Items;
        // Any other refusal is temporary, so the backup should fail and be repeated.
        var text = list.ToString();
        var isDenied = text.StartsWith("NOPERM", StringComparison.Ordinal)
            || text.StartsWith("ERR unknown", StringComparison.Ordinal);
        OnOmitted(what, isDenied ? list : throw new BackupRefusedException(list));
        return [];
    }

    private void AddConfiguration(IReadOnlyList<Reply> users, IReadOnlyList<Reply> settings)
    {
        foreach (var user in users)
            Encoder.AddUser(user.Bytes.Span["user ".Length..]);
        foreach (var setting in settings)
            Encoder.AddSetting(setting.Bytes.Span);
        if (!_sources.Pins.IsEmpty)
            Encoder.AddPins(_sources.Pins.Span);
        foreach (var index in _sources.Indexes)
            Encoder.AddIndex(index.Bytes.Span);
    }

    private async Task AddLibrariesAsync()
    {
        var list = await cluster.SendAsync(null, "FUNCTION", "LIST", "WITHCODE");
        // A user or a loading node that could back up the keys before there were libraries still can.
        if (list.IsError && !list.ToString().StartsWith("ERR unknown command", StringComparison.Ordinal))
            LibraryRefusal = MustBeExact ? throw new BackupRefusedException(list) : list;
        foreach (var code in list.IsError ? [] : LibraryReplies.CodeIn(list))
            Encoder.AddLibrary(code.Span);
    }
}
