using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using KvStore.Backup.Publishing;
using KvStore.Client;
using KvStore.Commands.Values.Rdb;
using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.DataTypes.Hashes;
using KvStore.DataTypes.SortedSets;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Writing;

/// <summary>The members of a hash, list, set or sorted set, or parts of a string, that were not sent yet.</summary>
internal sealed class MemberBuffer(CollectionKind kind)
{
    /// <summary>The most that the encoding of a member adds, in a payload or in a request.</summary>
    private const int MemberOverhead = 48;

    // The score of a field is its deadline, or 0.
    private readonly List<(byte[] Name, byte[]? Value, double Score)> _members = [];

    public int Count => _members.Count;

    public long Bytes { get; private set; }

    public void Add(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, double score)
    {
        _members.Add((name.ToArray(), kind == CollectionKind.Hash ? value.ToArray() : null, score));
        Bytes += name.Length + value.Length + MemberOverhead;
    }

    public void Clear()
    {
        _members.Clear();
        Bytes = 0;
    }

    /// <summary>The members as a payload of RESTORE: a count, then names, each with its value or score.</summary>
    public ReadOnlySpan<byte> ToPayload()
    {
        if (kind == CollectionKind.String)
            return DumpPayload.OfString(Joined());
        // RESTORE refuses a repeated name. The last one wins, as it would with commands.
        var members = kind == CollectionKind.List
            ? _members
            : [.. Enumerable.Reverse(_members).DistinctBy(static m => m.Name, BytesComparer.Instance).Reverse()];
        if (kind == CollectionKind.Hash)
            return HashDump.PayloadOf(members.ConvertAll(static m => (m.Name, m.Value!, (long)m.Score)));
        var output = DumpPayload.Begin(RdbType(), (int)Bytes);
        RdbText.WriteLength(output, members.Count);
        Span<byte> bits = stackalloc byte[sizeof(double)];
        foreach (var (name, _, score) in members)
        {
            RdbText.Write(output, name);
            if (kind != CollectionKind.SortedSet)
                continue;
            BinaryPrimitives.WriteDoubleLittleEndian(bits, score);
            output.Write(bits);
        }
        return DumpPayload.Seal(output);
    }

    /// <summary>Adds the members to a key with one command.</summary>
    public void WriteTo(ILargeKey key)
    {
        if (kind == CollectionKind.String)
        {
            var bytes = Joined();
            key.Write("APPEND"u8, [bytes], bytes.Length);
            return;
        }
        if (key.Runs is { } runs && _members.TrueForAll(m => kind != CollectionKind.Hash || m.Score == 0))
        {
            WriteTo(runs);
            key.SendIfFull();
            return;
        }
        var words = new List<byte[]>(2 * _members.Count);
        foreach (var (name, value, score) in _members)
        {
            if (kind == CollectionKind.SortedSet)
                words.Add(Encoding.ASCII.GetBytes(ScoreText(score)));
            words.Add(name);
            if (value is not null)
                words.Add(value);
        }
        key.Write(CommandName(), words, _members.Count);
        if (kind != CollectionKind.Hash || _members.TrueForAll(static m => m.Score == 0))
            return;
        var fields = Enumerable.Reverse(_members).DistinctBy(static m => m.Name, BytesComparer.Instance);
        foreach (var (name, _, deadlineMs) in fields.Where(static m => m.Score != 0))
        {
            var deadline = Encoding.ASCII.GetBytes($"{(long)deadlineMs}");
            key.Write("HPEXPIREAT"u8, [deadline, "FIELDS"u8.ToArray(), "1"u8.ToArray(), name], members: 0);
        }
    }

    /// <summary>Removes the only member of this buffer from a key.</summary>
    public void RemoveFrom(ILargeKey key)
    {
        var name = _members.Single().Name;
        var command = kind switch
        {
            CollectionKind.List => "LREM"u8,
            CollectionKind.Set => "SREM"u8,
            CollectionKind.Hash => "HDEL"u8,
            _ => "ZREM"u8,
        };
        key.Write(command, kind == CollectionKind.List ? ["1"u8.ToArray(), name] : [name], members: -1);
    }

    private static string ScoreText(double score) =>
        double.IsFinite(score) ? ((KvValue)score).ToString() : score > 0 ? "inf" : "-inf";

    private void WriteTo(MemberRuns runs)
    {
        Span<byte> stored = stackalloc byte[Score.Size];
        foreach (var (name, value, score) in _members)
        {
            if (kind == CollectionKind.SortedSet)
                runs.Add(KeyType.SortedSet, name, Score.Write(stored, score), expiresAtMs: 0);
            else
                runs.Add(value is null ? KeyType.Set : KeyType.Hash, name, value, expiresAtMs: 0);
        }
    }

    private byte[] Joined() => [.. _members.SelectMany(static part => part.Name)];

    private byte RdbType() => kind switch
    {
        CollectionKind.List => 1,
        CollectionKind.Set => 2,
        _ => 5,
    };

    private ReadOnlySpan<byte> CommandName() => kind switch
    {
        CollectionKind.List => "RPUSH"u8,
        CollectionKind.Set => "SADD"u8,
        CollectionKind.Hash => "HSET"u8,
        _ => "ZADD"u8,
    };
}
