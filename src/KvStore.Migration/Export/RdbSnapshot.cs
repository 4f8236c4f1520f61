using KvStore.Backup.Redis;
using KvStore.Commands;
using KvStore.Commands.Views.Modules;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.Migration.Import.Writing;
using KvStore.Serving.Views;

namespace KvStore.Migration.Export;

/// <summary>Writes a copy of one moment as an RDB file, in the oldest format that has all of its data.</summary>
internal sealed class RdbSnapshot(ExactSnapshot snapshot, Stream output, bool isForValkey)
{
    private const int MaxNamedKeys = 5;

    private readonly List<string> _ownNames = [];
    private long _ownCount;

    /// <summary>Writes the file. Returns why Redis would not get all data from it; otherwise null.</summary>
    public string? Write(CancellationToken cancellation)
    {
        var dialect = !snapshot.MayHaveFieldDeadlines ? RdbDialect.Redis70
            : isForValkey ? RdbDialect.Valkey9
            : RdbDialect.Redis74;
        var writer = new RdbWriter(output, dialect);
        var values = new RdbValues(writer, dialect);
        foreach (var library in snapshot.Libraries)
            writer.WriteLibrary(library.Span);
        var views = new DatabaseView?[StorageKey.MaxDatabases];
        foreach (var (data, database, name) in snapshot.Keys())
        {
            cancellation.ThrowIfCancellationRequested();
            var view = views[database] ??= new(data, database);
            if (!view.TryGetExpiry(name, out var expiresAtMs))
                continue;
            var key = new ExportedKey(database, name, Type: "", expiresAtMs > 0 ? expiresAtMs : -1);
            if (view.TryGet(name, out var text, out var type))
                values.WriteString(key, text);
            else if (!values.TryWrite(key, type, view.Collections(type), data.Live.Spilled))
                WriteDump(writer, key, view, (EncodedType)StoreCommands.Table.Types.OfKey(view, name, type));
        }
        writer.Complete();
        var shortfalls = string.Join(", and ", Shortfalls());
        return shortfalls.Length > 0 ? shortfalls : null;
    }

    private IEnumerable<string> Shortfalls()
    {
        if (snapshot.HasIndexes)
            yield return "lacks the search indexes";
        if (_ownCount == 0)
            yield break;
        var others = _ownCount > _ownNames.Count ? $" and {_ownCount - _ownNames.Count} more" : "";
        yield return $"has values in KvStore's own layout, which Redis skips: {string.Join(", ", _ownNames)}{others}";
    }

    private void WriteDump(RdbWriter writer, ExportedKey key, DatabaseView view, EncodedType type)
    {
        var isOwn = writer.WriteKey(key, dump => type.Dump(view, key.Name, dump));
        if (isOwn && type is ModuleValueType module && ++_ownCount <= MaxNamedKeys)
            _ownNames.Add($"the {module.View.Title} {ImportReport.Show(key.Name)} in database {view.Database}");
    }
}
