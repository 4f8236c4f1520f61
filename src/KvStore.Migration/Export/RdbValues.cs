using System.Buffers;
using System.Buffers.Binary;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.DataTypes.SortedSets;

namespace KvStore.Migration.Export;

/// <summary>Writes keys into an RDB file member by member, in the encodings of DUMP, which would copy them.</summary>
internal sealed class RdbValues(RdbWriter writer, RdbDialect dialect)
{
    private const byte List = 1;
    private const byte Set = 2;
    private const byte Hash = 4;
    private const byte SortedSet = 5;

    /// <summary>Begins a length of 8 bytes.</summary>
    private const byte LongLength = 0x81;

    private IBufferWriter<byte> Output => writer.Output;

    public void WriteString(ExportedKey key, scoped in StoredString value)
    {
        writer.BeginKey(key, DumpPayload.StringType);
        if (!value.IsChunked)
        {
            RdbText.Write(Output, value.Value);
            return;
        }
        RdbText.WriteLength(Output, value.Length);
        for (var offset = 0; offset < value.Length;)
        {
            var run = value.RunAt(offset, int.MaxValue);
            Output.Write(run);
            offset += run.Length;
        }
    }

    /// <summary>False for a type that only DUMP can encode.</summary>
    public bool TryWrite(ExportedKey key, KeyType type, ICollections collections, ISpilledMembers? spilled)
    {
        switch (type)
        {
            case KeyType.Hash:
                WriteHash(key, collections, spilled);
                return true;
            case KeyType.List or KeyType.Set:
                WriteElements(key, collections.Members(key.Name), isList: type == KeyType.List);
                return true;
            case KeyType.SortedSet:
                WriteSortedSet(key, collections.Members(key.Name));
                return true;
            default:
                return false;
        }
    }

    private void WriteElements(ExportedKey key, scoped in MemberList members, bool isList)
    {
        writer.BeginKey(key, isList ? List : Set);
        RdbText.WriteLength(Output, members.Count);
        foreach (var member in members)
            RdbText.Write(Output, isList ? member.Value : member.Name);
    }

    private void WriteSortedSet(ExportedKey key, scoped in MemberList members)
    {
        writer.BeginKey(key, SortedSet);
        RdbText.WriteLength(Output, members.Count);
        foreach (var member in members.Backward(members.Count - 1, members.Count))
        {
            RdbText.Write(Output, member.Name);
            RdbWriter.WriteNumber(Output, BitConverter.DoubleToInt64Bits(Score.Read(member.Value)));
        }
    }

    private void WriteHash(ExportedKey key, ICollections hashes, ISpilledMembers? spilled)
    {
        var minimumMs = spilled?.EarliestFieldDeadlineMs
            ?? hashes.Deadlines(key.Name).Select(static field => field.DeadlineMs).DefaultIfEmpty().Min();
        var type = minimumMs == 0 ? Hash : dialect switch
        {
            RdbDialect.Valkey9 => RdbWriter.ValkeyExpiringHash,
            RdbDialect.Redis70 =>
                throw new InvalidOperationException("the copy has deadlines of hash fields that it did not announce"),
            _ => RdbWriter.RedisExpiringHash,
        };
        writer.BeginKey(key, type);
        if (type == RdbWriter.RedisExpiringHash)
            RdbWriter.WriteNumber(Output, minimumMs);
        var fields = hashes.Members(key.Name);
        RdbText.WriteLength(Output, fields.Count);
        var rank = 0;
        foreach (var field in fields)
        {
            var deadlineMs = type == Hash
                ? 0
                : spilled?.FieldDeadlineAt(rank++) ?? hashes.DeadlineOf(key.Name, field.Name);
            var expires = deadlineMs != 0;
            if (type == RdbWriter.RedisExpiringHash)
                WriteLongLength(expires ? deadlineMs - minimumMs + 1 : 0);
            RdbText.Write(Output, field.Name);
            RdbText.Write(Output, field.Value);
            if (type == RdbWriter.ValkeyExpiringHash)
                RdbWriter.WriteNumber(Output, expires ? deadlineMs : -1);
        }
    }

    private void WriteLongLength(long length)
    {
        var room = Output.GetSpan(1 + sizeof(long));
        room[0] = LongLength;
        BinaryPrimitives.WriteInt64BigEndian(room[1..], length);
        Output.Advance(1 + sizeof(long));
    }
}
