using System.Buffers;
using System.Buffers.Binary;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Modules;
using KvStore.DataTypes.Hashes;
using KvStore.DataTypes.Streams;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Redis;

namespace KvStore.Migration.Export;

/// <summary>The oldest server that loads a file. They differ in how they store the deadlines of hash fields.</summary>
internal enum RdbDialect
{
    /// <summary>Redis 7.0, and every later Redis and Valkey. It has no such deadlines.</summary>
    Redis70,
    Redis74,

    /// <summary>It also stores pending entries without a consumer.</summary>
    Redis88,
    Valkey9,
}

/// <summary>
/// Writes an RDB file from the payloads of DUMP, which have the same encoding of values.
/// <code>
/// file = header, { FE database, { [ FC expiry (8 bytes) ] type key value | OwnValue } }, { F5 library }, FF, CRC
/// </code>
/// </summary>
internal sealed class RdbWriter
{
    public const byte ValkeyExpiringHash = 22;
    public const byte RedisExpiringHash = 24;

    private const int PortableVersion = 10;
    private const byte Library = 0xF5;
    private const byte ExpiryMs = 0xFC;
    private const byte Database = 0xFE;
    private const byte End = 0xFF;

    private readonly RdbOutput _buffer;
    private readonly Stream _file;
    private readonly RdbDialect _dialect;
    private int _database = -1;

    public RdbWriter(Stream file, RdbDialect dialect)
    {
        (_file, _dialect, _buffer) = (file, dialect, new(file));
        _buffer.Write(dialect switch
        {
            RdbDialect.Redis70 => "REDIS0010"u8,
            RdbDialect.Redis74 => "REDIS0012"u8,
            RdbDialect.Redis88 => "REDIS0014"u8,
            _ => "VALKEY080"u8,
        });
    }

    /// <summary>The fields that were written without their deadline.</summary>
    public long LostDeadlines { get; private set; }

    /// <summary>Takes the value after <see cref="BeginKey"/>.</summary>
    public IBufferWriter<byte> Output => _buffer;

    public static void WriteNumber(IBufferWriter<byte> output, long number)
    {
        BinaryPrimitives.WriteInt64LittleEndian(output.GetSpan(sizeof(long)), number);
        output.Advance(sizeof(long));
    }

    public void WriteLibrary(ReadOnlySpan<byte> code)
    {
        _buffer.Write([Library]);
        RdbText.Write(_buffer, code);
    }

    public void WriteKey(ExportedKey key, ReadOnlySpan<byte> payload)
    {
        if (ModuleDump.IsOwn(payload))
        {
            OwnValue.Write(_buffer, RecordOf(key), payload);
            return;
        }
        // Only a server other than KvStore dumps encodings that the file's header does not allow.
        if (payload[0] != RedisExpiringHash && DumpPayload.VersionOf(payload) is > PortableVersion and var version)
            throw new FailedException($"the server dumps RDB version {version}; copy it with redis-cli --rdb");
        var value = (payload[0], _dialect) switch
        {
            (RedisExpiringHash, RdbDialect.Redis70 or RdbDialect.Valkey9) => ConvertHash(payload),
            (StreamDumpReader.WithCounters, RdbDialect.Redis88) => ReleasedEntries.Convert(payload),
            _ => payload,
        };
        BeginKey(key, value[0]);
        _buffer.Write(value[1..^DumpPayload.FooterBytes]);
    }

    /// <summary>Writes a key without holding its dump. Returns whether it has KvStore's own layout.</summary>
    /// <param name="key">The key.</param>
    /// <param name="dump">Runs twice for a long value, whose layout and length must be known first.</param>
    public bool WriteKey(ExportedKey key, Action<DumpOutput> dump)
    {
        byte[]? head = null;
        var measured = new DumpOutput { OnPart = part => head ??= part.ToArray() };
        dump(measured);
        if (head is null)
        {
            var payload = measured.Seal();
            WriteKey(key, payload);
            return ModuleDump.IsOwn(payload);
        }
        var isOwn = ModuleDump.IsOwn(head);
        if (isOwn)
            WriteOwnInParts(key, dump, measured.Length);
        else
            WriteInParts(key, dump);
        return isOwn;
    }

    public void BeginKey(ExportedKey key, byte type)
    {
        if (key.Database != _database)
        {
            _database = key.Database;
            _buffer.Write([Database]);
            RdbText.WriteLength(_buffer, _database);
        }
        if (key.ExpiresAtMs >= 0)
        {
            _buffer.Write([ExpiryMs]);
            WriteNumber(_buffer, key.ExpiresAtMs);
        }
        _buffer.Write([type]);
        RdbText.Write(_buffer, key.Name);
    }

    public void Complete()
    {
        _buffer.Write([End]);
        WriteNumber(_buffer, unchecked((long)_buffer.Checksum));
        _buffer.Flush();
        _file.Flush();
    }

    private static RecordKey RecordOf(ExportedKey key) =>
        new(key.Database, key.Name, key.ExpiresAtMs < 0 ? null : key.ExpiresAtMs);

    private static void Pass(Action<DumpOutput> dump, Action<ReadOnlySpan<byte>> onPart)
    {
        var output = new DumpOutput { OnPart = onPart };
        dump(output);
        output.Flush();
    }

    // The file has the key between the type and the value.
    private void WriteInParts(ExportedKey key, Action<DumpOutput> dump)
    {
        var isFirst = true;
        Pass(dump, part =>
        {
            if (isFirst)
                BeginKey(key, part[0]);
            _buffer.Write(isFirst ? part[1..] : part);
            isFirst = false;
        });
    }

    private void WriteOwnInParts(ExportedKey key, Action<DumpOutput> dump, long length)
    {
        OwnValue.WriteHead(_buffer, RecordOf(key), length + DumpPayload.FooterBytes);
        var checksum = 0UL;
        Pass(dump, part =>
        {
            checksum = Crc64.Of(part, checksum);
            _buffer.Write(part);
        });
        DumpPayload.WriteFooter(_buffer, checksum);
    }

    private ReadOnlySpan<byte> ConvertHash(ReadOnlySpan<byte> payload)
    {
        var fields = new List<(byte[] Name, byte[] Value, long DeadlineMs)>();
        var input = new ByteCursor(payload[1..^DumpPayload.FooterBytes]);
        var format = new DumpFormat(payload[0], DumpPayload.VersionOf(payload));
        HashDump.Read(format, ref input, new DumpBudget(Array.MaxLength), (name, value, deadlineMs) =>
            fields.Add((name.ToArray(), value.ToArray(), deadlineMs)));
        if (_dialect == RdbDialect.Redis70)
        {
            LostDeadlines += fields.Count(static field => field.DeadlineMs != 0);
            return HashDump.PayloadOf(fields.ConvertAll(static field => (field.Name, field.Value, 0L)));
        }
        var output = DumpPayload.Begin(ValkeyExpiringHash);
        RdbText.WriteLength(output, fields.Count);
        foreach (var (name, value, deadlineMs) in fields)
        {
            RdbText.Write(output, name);
            RdbText.Write(output, value);
            WriteNumber(output, deadlineMs == 0 ? -1 : deadlineMs);
        }
        return DumpPayload.Seal(output);
    }
}
