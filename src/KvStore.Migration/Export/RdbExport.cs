using System.Security.Cryptography;
using KvStore.Client;
using KvStore.Commands.Views.Modules;
using KvStore.DataTypes.Json;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Redis;

namespace KvStore.Migration.Export;

/// <summary>The contents and the dialect of an exported RDB file.</summary>
internal sealed record RdbOptions(RdbDialect Dialect, bool HasDocuments, bool HasFunctions, bool HasModules);

/// <summary>Exports keys with DUMP, and function libraries, as an RDB file.</summary>
internal sealed class RdbExport(NodeConnection connection, Stream file, RdbOptions options, Action<long> onProgress)
    : IExport
{
    private readonly RdbWriter _writer = new(file, options.Dialect);
    private long _documents;
    private long _modules;
    private long _own;

    public long Keys { get; private set; }

    public IEnumerable<string> Omissions
    {
        get
        {
            if (_documents > 0)
                yield return $"{_documents} JSON documents were left out; use --with-json if the server has JSON";
            if (_modules > 0)
                yield return $"{_modules} values of modules were left out; use --with-modules if the server has them";
            if (_own > 0)
                yield return $"{_own} values of modules have a layout that only KvStore reads; Redis skips them";
            if (_writer.LostDeadlines is > 0 and var fields)
                yield return $"{fields} hash fields lost their deadlines; use --for redis-7.4 or --for valkey-9";
        }
    }

    public async Task WriteAsync(int database, string pattern)
    {
        // A scan may repeat keys, and Redis refuses a file that has one twice.
        var seen = new HashSet<UInt128>();
        await foreach (var keys in new KeyScan(connection).ReadAsync(database, pattern))
        {
            var fresh = keys.Where(key => seen.Add(BitConverter.ToUInt128(SHA256.HashData(key.Name))));
            foreach (var (key, dump) in await Task.WhenAll(fresh.Select(ReadAsync)))
                Write(key, dump);
            onProgress(Keys);
        }
    }

    public async Task CompleteAsync()
    {
        var libraries = options.HasFunctions ? (await connection.AskAsync("FUNCTION", "LIST", "WITHCODE")).Items : [];
        foreach (var library in libraries)
            _writer.WriteLibrary(library.Field("library_code").Bytes.Span);
        _writer.Complete();
    }

    private async Task<(ExportedKey Key, Reply Dump)> ReadAsync(ExportedKey key)
    {
        var replies = await Task.WhenAll(
            connection.SendAsync([KeyReader.Ascii("DUMP"), key.Name]),
            connection.SendAsync([KeyReader.Ascii("PEXPIRETIME"), key.Name]));
        return Array.Find(replies, static reply => reply.IsError) is { } error
            ? throw new FailedException($"the node refused to dump '{ControlCharacters.OnOneLine(key.Name)}': {error}")
            : (key with { ExpiresAtMs = replies[1].Integer }, replies[0]);
    }

    private void Write(ExportedKey key, Reply dump)
    {
        // PEXPIRETIME answers -2 for a key that has gone since the scan.
        if (dump.Kind == ReplyKind.Null || key.ExpiresAtMs == -2)
            return;
        if (ModuleValues.IsPayload(dump.Bytes.Span) && !options.HasModules)
        {
            _modules++;
            return;
        }
        if (dump.Bytes.Span[0] == JsonDump.ModuleType && !options.HasDocuments)
        {
            _documents++;
            return;
        }
        _own += ModuleDump.IsOwn(dump.Bytes.Span) ? 1 : 0;
        _writer.WriteKey(key, dump.Bytes.Span);
        Keys++;
    }
}
