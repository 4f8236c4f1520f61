using System.Text;
using KvStore.Client;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Redis;
using KvStore.Migration.Import.Writing;

namespace KvStore.Migration.Import.Follow;

/// <summary>
/// The keys to copy again. They wait in a temporary file until the whole comparison has passed.
/// <code>
/// file = { database, count, { length, key } }
/// </code>
/// </summary>
internal sealed class Corrections : IDisposable
{
    private BinaryWriter? _file;

    public long Count { get; private set; }

    /// <summary>The first key, for a message.</summary>
    public string? First { get; private set; }

    public void Add(int database, List<Difference> page)
    {
        if (page.Count == 0)
            return;
        (Count, First) = (Count + page.Count, First ?? ImportReport.Show(page[0].Name));
        _file ??= new(ScratchFile.Create());
        _file.Write(database);
        _file.Write(page.Count);
        foreach (var key in page)
        {
            _file.Write(key.Name.Length);
            _file.Write(key.Name);
        }
    }

    /// <summary>Copies or deletes the keys. Deadlines stay held, so following can go on after a failure.</summary>
    public async Task ApplyAsync(QuietSource source, FollowTarget target)
    {
        foreach (var (database, keys) in Pages())
        {
            await source.Node.SelectAsync(database);
            var report = await target.WriteAsync(
                sink => new KeyBatchReader(source.Node, database, sink, HeldDeadlines.Hold).ReadAsync(keys));
            if (report.HasLosses)
                throw new FailedException($"not safe to switch: the copy failed: {report.ToText(isDryRun: false)}");
            var absent = await Comparison.AbsentAsync(source.Node, keys);
            await target.AskAllAsync(
                [["SELECT", database], .. absent.Select(static key => (KvValue[])["DEL", key]), ["SELECT", 0]]);
            await source.RequireAsync();
        }
    }

    public void Dispose() => _file?.Dispose();

    private IEnumerable<(int Database, byte[][] Keys)> Pages()
    {
        var file = _file?.BaseStream ?? Stream.Null;
        file.Position = 0;
        using var reader = new BinaryReader(file, Encoding.UTF8, leaveOpen: true);
        while (file.Position < file.Length)
        {
            var (database, count) = (reader.ReadInt32(), reader.ReadInt32());
            yield return (database, [.. Enumerable.Range(0, count).Select(_ => reader.ReadBytes(reader.ReadInt32()))]);
        }
    }
}
