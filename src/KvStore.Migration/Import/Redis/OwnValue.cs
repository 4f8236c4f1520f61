using System.Buffers;
using System.Buffers.Binary;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Modules;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Redis;

/// <summary>
/// A key of an RDB file whose layout only KvStore reads. It is an auxiliary field, because Redis skips an unknown one,
/// but refuses a whole file for an unknown type. Numbers are little-endian.
/// <code>
/// record = FA, "kvstore-value", string
/// string = database:4, expiry in ms or -1:8, length of the key:4, key, the payload of DUMP
/// </code>
/// </summary>
internal static class OwnValue
{
    private const byte AuxiliaryField = 0xFA;
    private const int ExpiryAt = sizeof(int);
    private const int KeyLengthAt = ExpiryAt + sizeof(long);
    private const int HeadBytes = KeyLengthAt + sizeof(int);

    public static ReadOnlySpan<byte> Field => "kvstore-value"u8;

    public static void Write(IBufferWriter<byte> output, RecordKey key, ReadOnlySpan<byte> payload)
    {
        WriteHead(output, key, payload.Length);
        output.Write(payload);
    }

    /// <summary>Writes all that precedes a payload.</summary>
    public static void WriteHead(IBufferWriter<byte> output, RecordKey key, long payloadBytes)
    {
        output.Write([AuxiliaryField]);
        RdbText.Write(output, Field);
        ModuleDump.WriteNumber(output, (ulong)(HeadBytes + key.Name.Length + payloadBytes));
        Span<byte> head = stackalloc byte[HeadBytes];
        BinaryPrimitives.WriteInt32LittleEndian(head, key.Database);
        BinaryPrimitives.WriteInt64LittleEndian(head[ExpiryAt..], key.ExpiresAtMs ?? -1);
        BinaryPrimitives.WriteInt32LittleEndian(head[KeyLengthAt..], key.Name.Length);
        output.Write(head);
        output.Write(key.Name);
    }

    /// <summary>Reads the string of such a field. False if it is malformed.</summary>
    public static bool TryRead(ReadOnlySpan<byte> text, out RecordKey key, out ReadOnlySpan<byte> payload)
    {
        var input = new ByteCursor(text);
        var (database, expiresAtMs) = ((int)input.LittleEndian(sizeof(int)), input.LittleEndian(sizeof(long)));
        var name = input.Take((uint)input.LittleEndian(sizeof(int)));
        key = new(database, name, expiresAtMs < 0 ? null : expiresAtMs);
        payload = text[^input.Remaining..];
        return !input.HasFailed && database >= 0 && ModuleDump.IsOwn(payload) && DumpPayload.IsSound(payload);
    }
}
