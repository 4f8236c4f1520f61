using System.Buffers;
using System.Text;
using KvStore.Commands.Values.Rdb;
using KvStore.Core.Storage;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Redis;

/// <summary>
/// Reads the records of an RDB file. Numbers are RDB lengths unless a size is given.
/// <code>
/// file   = header, { record }, FF, CRC-64 of all before it (8 bytes; 0 for none), [ 40 hexadecimal digits ]
/// record = type, key, value
///        | FC expiry in ms (8 bytes) | FD in s (4) | F8 idle time | F9 frequency (1) | F3 key data    for the next key
///        | FE database | FB keys, expiring keys | F4 slot, keys, expiring keys
///        | FA name, value | F5 a library's code | F7 module ID, module data
///        | 6B idle time | 79 slot                                                                  Redis Enterprise
/// </code>
/// </summary>
internal sealed class RdbRecordReader(
    RdbInput file, int version, IRecordSink sink, Func<long, long>? mapDeadline, bool isPreamble)
{
    /// <summary>A diskless transfer ends with such a mark, which <c>redis-cli --rdb -</c> passes on.</summary>
    private const int TransferMarkBytes = 40;

    /// <summary>Redis 2.6. An older file ends after its FF.</summary>
    private const int FirstVersionWithChecksum = 5;

    private const byte EnterpriseIdleTime = 0x6B;
    private const byte EnterpriseSlot = 0x79;
    private const byte KeyData = 0xF3;
    private const byte SlotSizes = 0xF4;
    private const byte Library = 0xF5;
    private const byte EarlyLibrary = 0xF6;
    private const byte ModuleData = 0xF7;
    private const byte IdleTime = 0xF8;
    private const byte Frequency = 0xF9;
    private const byte Property = 0xFA;
    private const byte DatabaseSizes = 0xFB;
    private const byte ExpiryMs = 0xFC;
    private const byte ExpirySeconds = 0xFD;
    private const byte Database = 0xFE;
    private const byte End = 0xFF;

    // Valkey gives the number of KeyData another meaning.
    private const byte SlotImport = 0xF3;
    private const byte EarlyModuleType = 6;

    private static readonly SearchValues<byte> HexDigits = SearchValues.Create("0123456789abcdefABCDEF"u8);

    private readonly RdbValueReader _values = new(sink, mapDeadline);

    // Reading the value may overwrite the file's buffer, so the key is copied.
    private readonly ArrayBufferWriter<byte> _key = new();
    private int _database;
    private long? _expiresAtMs;
    private PastUse _use;

    /// <summary>Returns the offset after the checksum.</summary>
    public long ReadToEnd(ref ByteCursor input, long fileLength)
    {
        while (true)
        {
            file.RecordStart = file.OffsetOf(input.Remaining);
            var format = new DumpFormat(input.Byte(), version);
            if (format.Type == End)
                break;
            if (RdbValueReader.CanRead(format) || ForeignValues.CanSkip(format))
                ReadKey(format, ref input);
            else
                ReadOther(format, ref input);
        }
        var computed = file.ChecksumUpTo(input.Remaining);
        var stored = version < FirstVersionWithChecksum ? 0 : (ulong)input.LittleEndian(sizeof(ulong));
        var end = file.OffsetOf(input.Remaining);
        if (stored != 0 && stored != computed)
        {
            throw DamagedInputException.AtByte(
                end - sizeof(ulong), "the checksum does not match; the file is damaged at or before this byte");
        }
        var hasMark = fileLength - end == TransferMarkBytes
            && !input.Take(TransferMarkBytes).ContainsAnyExcept(HexDigits);
        if (end < fileLength && !hasMark && !isPreamble)
            throw DamagedInputException.AtByte(end, $"the snapshot ends here, but the file has {fileLength} bytes");
        return end;
    }

    private void ReadKey(DumpFormat format, ref ByteCursor input)
    {
        var budget = _values.NextBudget();
        _key.ResetWrittenCount();
        _key.Write(RdbText.Read(ref input, budget));
        if (budget.IsTooLong)
            throw DamagedInputException.AtByte(file.RecordStart, $"a key is longer than {budget.MaxLength} bytes");
        if (mapDeadline is not null && _expiresAtMs is { } deadlineMs)
            _expiresAtMs = mapDeadline(deadlineMs);
        var key = new RecordKey(_database, _key.WrittenSpan, _expiresAtMs) { Use = _use };
        (_expiresAtMs, _use) = (null, default);
        if (ForeignValues.CanSkip(format))
            sink.Skip(key, $"{SkipReason.UnsupportedType} {ForeignValues.Skip(ref input)}");
        else
            _values.Read(key, format, ref input);
    }

    private void ReadOther(DumpFormat format, ref ByteCursor input)
    {
        switch (format.Type)
        {
            case ExpiryMs:
                _expiresAtMs = input.LittleEndian(sizeof(long));
                break;
            case ExpirySeconds:
                _expiresAtMs = 1000 * input.LittleEndian(sizeof(int));
                break;
            case Database:
                _database = (int)Math.Min(RdbText.ReadLength(ref input), int.MaxValue);
                break;
            case Frequency:
                _use = _use with { Frequency = input.Byte() };
                break;
            case IdleTime:
                _use = _use with { IdleSeconds = (long)Math.Min(RdbText.ReadLength(ref input), int.MaxValue) };
                break;
            case DatabaseSizes or SlotSizes:
                for (var left = format.Type == DatabaseSizes ? 2 : 3; left > 0; left--)
                    RdbText.ReadLength(ref input);
                break;
            case EnterpriseIdleTime or EnterpriseSlot:
                RdbText.ReadLength(ref input);
                break;
            case Property:
                ReadProperty(ref input);
                break;
            case Library:
                ReadLibrary(ref input);
                break;
            case ModuleData:
                var id = RdbText.ReadLength(ref input);
                var module = Encoding.ASCII.GetBytes(ForeignValues.SkipModule(id, ref input));
                var isSearch = module.AsSpan().SequenceEqual("ft_index0"u8);
                sink.Skip(new RecordKey(0, module), isSearch ? SkipReason.SearchIndexes : SkipReason.ModuleState);
                break;
            case KeyData when !format.IsValkey:
                ForeignValues.SkipKeyData(ref input);
                break;
            default:
                throw DamagedInputException.AtByte(file.RecordStart, Refusal(format.Type));
        }
    }

    private void ReadProperty(ref ByteCursor input)
    {
        var name = RdbText.Read(ref input, _values.NextBudget());
        if (name.SequenceEqual(OwnValue.Field))
        {
            ReadOwnValue(ref input);
            return;
        }
        var marksLog = name.SequenceEqual("aof-base"u8) || name.SequenceEqual("aof-preamble"u8);
        // The later writes of an AOF are commands, which would be missed.
        if (RdbText.Read(ref input, _values.NextBudget()).SequenceEqual("1"u8) && marksLog && !isPreamble)
            throw DamagedInputException.AtByte(file.RecordStart, RdbHeader.AppendOnlyFile);
    }

    private void ReadOwnValue(ref ByteCursor input)
    {
        var budget = _values.NextBudget();
        var field = RdbText.Read(ref input, budget);
        if (budget.IsTooLong)
        {
            sink.Skip(new RecordKey(0, "a value in KvStore's own layout"u8), SkipReason.ValueTooLong);
            return;
        }
        if (!OwnValue.TryRead(field, out var key, out var payload))
            throw DamagedInputException.AtByte(file.RecordStart, "a value in KvStore's own layout is malformed");
        var expiresAtMs = mapDeadline is not null && key.ExpiresAtMs is { } atMs ? mapDeadline(atMs) : key.ExpiresAtMs;
        sink.Dump(new RecordKey(key.Database, key.Name, expiresAtMs), payload);
    }

    private void ReadLibrary(ref ByteCursor input)
    {
        var budget = _values.NextBudget();
        var code = RdbText.Read(ref input, budget);
        if (budget.IsTooLong)
            sink.Skip(new RecordKey(0, "a function library"u8), SkipReason.ValueTooLong);
        else
            sink.Library(NameOfLibrary(code), code);
    }

    // The code starts with a line such as "#!lua name=mylib".
    private static ReadOnlySpan<byte> NameOfLibrary(ReadOnlySpan<byte> code)
    {
        var start = code.IndexOf("name="u8);
        var name = start < 0 ? [] : code[(start + "name=".Length)..];
        return name[..Math.Max(0, name.IndexOfAny(" \t\r\n"u8))];
    }

    private static string Refusal(byte type) => type switch
    {
        SlotImport => "Valkey saved this file during a slot migration, so it may have only some keys of those slots; "
            + "save it again after the migration",
        EarlyLibrary => "a function in the format of Redis 7.0's release candidates cannot be skipped; "
            + RdbHeader.UseServer,
        EarlyModuleType => "a module's value in the format of Redis 4.0's release candidates cannot be skipped; "
            + RdbHeader.UseServer,
        _ => $"unknown record type {type}; if the file is not damaged, import from the server that wrote it, "
            + "at redis://HOST:PORT",
    };
}
