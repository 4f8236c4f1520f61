using System.Buffers;
using KvStore.Core.Backup;
using KvStore.Core.Storage;
using KvStore.History;

namespace KvStore.Backup.Undo;

/// <summary>The selected keys of a moment as a verified backup, with the temporary folder of their restore.</summary>
/// <param name="filter">If it leaves keys out, the backup has no libraries or pins either.</param>
/// <param name="report">Is told the progress, in words, on any thread. It may throw to stop the work.</param>
public sealed class MomentCopy(KeyFilter filter, Action<string> report) : IDisposable
{
    private BackupReader? _file;
    private bool _hasOtherKeys;

    /// <summary>The selected keys.</summary>
    public KeyFilter Filter => filter;

    /// <summary>The moment, once it is read.</summary>
    public DateTimeOffset Time { get; private set; }

    /// <summary>The backup, once it is read.</summary>
    public RestorePlan Plan { get; private set; } = null!;

    /// <summary>The names of the histories that supplied the keys, one for each group.</summary>
    public IReadOnlyList<string> Sources { get; private set; } = [];

    /// <summary>The nodes and files that could not be read, and the reasons to doubt the result.</summary>
    public IReadOnlyList<string> Warnings { get; private set; } = [];

    /// <summary>Whether the filter's database had any key, be it selected or not.</summary>
    public bool HadKeys => _hasOtherKeys || Plan.Keys > 0;

    /// <summary>Why it may not be the state that was asked for; null if there is no sign of that.</summary>
    internal string? Doubt { get; private set; }

    internal string Folder { get; } = Path.Combine(Path.GetTempPath(), $"kvstore-restore-{Guid.NewGuid():N}");

    internal Action<string> Report => report;

    /// <summary>Replays the history. The sources are not needed afterwards.</summary>
    /// <param name="sources">The histories of any nodes of one cluster.</param>
    /// <param name="moment">Null for the latest that can be restored.</param>
    /// <param name="output">A new file that keeps the backup; null for a temporary one.</param>
    /// <param name="cancellation">Stops the work.</param>
    /// <exception cref="BackupException">No intact history covers the moment.</exception>
    public async Task ReadAsync(
        IReadOnlyList<IHistorySource> sources, DateTimeOffset? moment, string? output, CancellationToken cancellation)
    {
        var choice = new MomentChoice(sources);
        await ReadAsync(
            path => MomentBackup.WriteAsync(choice, moment, path, report, cancellation), output, cancellation);
        (Time, Doubt) = (choice.Time, choice.Doubts.FirstOrDefault());
        Sources = [.. choice.Cuts.Values.Select(static cut => cut.Log.Name)];
        Warnings = [.. choice.Warnings];
    }

    /// <summary>Selects the keys from the whole backup that <paramref name="write"/> puts at a path.</summary>
    public async Task ReadAsync(Func<string, Task> write, string? output, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(write);
        output ??= Path.Combine(Folder, "moment.kvb");
        var whole = filter.IsAll ? output : Path.Combine(Folder, "whole.kvb");
        await write(whole);
        if (!filter.IsAll)
        {
            await BackupFile.WriteAsync(
                output, (file, _) => OffThePoolAsync(() => Select(whole, file)), excludesGroup: false, cancellation);
            File.Delete(whole);
        }
        var backup = _file = new(output);
        await OffThePoolAsync(
            () => Plan = RestorePlan.Verify(backup, hasPlainKeys: null, keys => report($"checking: {keys} keys")));
    }

    /// <summary>Removes the temporary folder as far as possible. Any thread may call it, at any time.</summary>
    public void DeleteFiles()
    {
        try
        {
            Directory.Delete(Folder, recursive: true);
        }
        catch (IOException)
        {
            // It was never made, or the interrupted work still writes there.
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _file?.Dispose();
        DeleteFiles();
    }

    // A node's actors share the thread pool with its console.
    internal static Task OffThePoolAsync(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Select(string path, Stream output)
    {
        using var whole = new BackupReader(path);
        whole.Rewind();
        var bytes = new ArrayBufferWriter<byte>();
        var encoder = new BackupEncoder(bytes, whole.CreatedAtMs);
        while (whole.TryRead(out var record))
        {
            if (filter.Includes(record.Key))
                encoder.Add(record);
            else
                _hasOtherKeys |= filter.Database is not { } database || StorageKey.DatabaseOf(record.Key) == database;
            if (bytes.WrittenCount == 0)
                continue;
            report($"selecting: {encoder.Entries} entries");
            output.Write(bytes.WrittenSpan);
            bytes.ResetWrittenCount();
        }
        foreach (var index in filter.IncludesIndexes ? whole.Indexes : [])
            encoder.AddIndex(index);
        encoder.Complete();
        output.Write(bytes.WrittenSpan);
    }
}
