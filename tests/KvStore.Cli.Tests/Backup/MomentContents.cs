using System.Text;
using KvStore.Backup;
using KvStore.Core.Backup;
using KvStore.Core.Replication;
using KvStore.Core.Storage;
using KvStore.History;

namespace KvStore.Cli.Tests.Backup;

/// <summary>The entries, libraries and indexes of a replica or of a restored moment, as sorted lines.</summary>
internal sealed class MomentContents : IEntryVisitor
{
    private readonly List<string> _lines = [];

    public static string[] Of(Replica replica)
    {
        var contents = new MomentContents();
        for (var walk = new BackupWalk(replica.Data, contents); !walk.IsOver;)
            walk.Step();
        var definitions = replica.Definitions.Current;
        return contents.With(definitions.Libraries.Select(l => l.Code).Concat(definitions.Indexes.Select(i => i.Text)));
    }

    public static async Task<string[]> RestoreAsync(long unixMs, params IHistorySource[] sources)
    {
        var folder = Directory.CreateTempSubdirectory("kv-moment-");
        var path = Path.Combine(folder.FullName, "moment.kvb");
        try
        {
            await MomentBackup.WriteAsync(sources, DateTimeOffset.FromUnixTimeMilliseconds(unixMs), path);
            var lines = Read(path);
            File.Delete(path);
            return lines;
        }
        finally
        {
            // This fails if any file is left.
            folder.Delete();
        }
    }

    public void Visit(ReadOnlySpan<byte> key, in EntryView entry) => _lines.Add(
        $"{Encoding.Latin1.GetString(key)}={Encoding.Latin1.GetString(entry.Value)}"
        + (entry.ExpiresAtMs == 0 ? "" : $" until {entry.ExpiresAtMs}"));

    public static string[] Read(string path)
    {
        var contents = new MomentContents();
        using var file = new BackupReader(path);
        for (file.Rewind(); file.TryRead(out var record);)
            contents.Visit(record.Key, record.Entry);
        return contents.With(file.Libraries.Concat(file.Indexes).Select(Encoding.Latin1.GetString));
    }

    private string[] With(IEnumerable<string> more) => [.. _lines.Concat(more).Order(StringComparer.Ordinal)];
}
