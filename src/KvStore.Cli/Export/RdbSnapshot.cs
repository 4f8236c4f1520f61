using KvStore.Backup.Redis;
using KvStore.Commands;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Modules;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Cli.Export;

/// <summary>Writes a copy of one moment as an RDB file, in the oldest format that has all of its data.</summary>
internal sealed class RdbSnapshot(ExactSnapshot snapshot, Stream output, bool isForValkey)
{
    private readonly RdbWriter _writer = new(
        output,
        !snapshot.MayHaveFieldDeadlines ? RdbDialect.Redis70 : isForValkey ? RdbDialect.Valkey9 : RdbDialect.Redis74);

    private readonly ReplyBuffer _dump = new(Array.MaxLength);
    private string? _ownLayout;

    /// <summary>Writes the file. Returns why Redis would not get all data from it; otherwise null.</summary>
    public string? Write(CancellationToken cancellation)
    {
        foreach (var library in snapshot.Libraries)
            _writer.WriteLibrary(library.Span);
        var views = new DatabaseView?[StorageKey.MaxDatabases];
        foreach (var (data, database, key) in snapshot.Keys())
        {
            cancellation.ThrowIfCancellationRequested();
            var view = views[database] ??= new(data, database);
            if (view.TryGetExpiry(key, out var expiresAtMs))
                _writer.WriteKey(new(database, key, Type: "", expiresAtMs > 0 ? expiresAtMs : -1), Dump(view, key));
        }
        if (_writer.LostDeadlines > 0)
            throw new InvalidOperationException("the copy has deadlines of hash fields that it did not announce");
        _writer.Complete();
        return _ownLayout is not null ? $"has {_ownLayout} in KvStore's layout, so only KvStore can load it"
            : snapshot.HasIndexes ? "lacks the search indexes"
            : null;
    }

    private ReadOnlySpan<byte> Dump(DatabaseView view, byte[] key)
    {
        if (view.TryGet(key, out var text, out var type))
            return DumpPayload.OfString(text.Value);
        _dump.Clear();
        var reply = new ReplyWriter(_dump);
        reply.Begin(ReplyFormat.Resp2);
        var collection = StoreCommands.Table.Types.OfKey(view, key, type);
        collection.Dump(view.Collections(type), key, reply);
        var payload = _dump.Written[(_dump.Written.IndexOf((byte)'\n') + 1)..^"\r\n".Length];
        if (collection is ModuleValueType module && ModuleDump.IsOwn(payload))
            _ownLayout ??= module.View.Titles;
        return payload;
    }
}
