using KvStore.Core.Binary;

namespace KvStore.Node.Healing;

/// <summary>
/// The bytes of <see cref="HealingMessage"/>, little-endian:
/// <code>
/// message  := u8 version = 1 | u8 kind: 1 sighting, 2 answer, 3 move | body
/// sighting := state | u16 count | (u64 cluster seen)* | [u64 lineage, if not 0]
/// state    := members | u8 settled | u16 count | (u64 store)* | i64 since
/// move     := members who | u16 count | (text address)*
/// members  := u16 count | (text address | i32 uid)*
/// text     := u8 length in bytes | UTF-8
/// </code>
/// The last cluster seen may be a mark instead: 1 if the sender's has a majority, 0 if not. An automatic move ends
/// with an empty address.
/// </summary>
internal static class HealingCodec
{
    /// <summary>More than a cluster of full replicas has. One that is larger says nothing.</summary>
    public const int MaxMembers = 128;

    /// <summary>What the engine carries to a node outside of the cluster.</summary>
    public const int MaxBytes = 48 * 1024;

    /// <summary>The clusters seen that any release accepts, including the mark.</summary>
    public const int MaxSeen = 16;

    private const int SmallBytes = 512;
    private const int SmallestMemberBytes = 5;

    private const byte Version = 1;
    private const byte SightingKind = 1;
    private const byte AnswerKind = 2;
    private const byte MoveKind = 3;

    /// <summary>The bytes; null where there is more to say than fits.</summary>
    public static byte[]? TryEncode(HealingMessage message)
    {
        var to = new ByteWriter(SmallBytes);
        to.Byte(Version);
        var fits = message switch
        {
            Sighting sighting => Write(to, sighting),
            Move move => Write(to, move),
        };
        return fits && to.Length <= MaxBytes ? to.ToArray() : null;
    }

    /// <summary>What says which cluster it is and in which state: all of it but what its node sees elsewhere.</summary>
    public static byte[] EncodeState(ClusterPicture picture)
    {
        var to = new ByteWriter(SmallBytes);
        WriteState(to, picture);
        return to.ToArray();
    }

    /// <summary>The message; null where the bytes are none, as those of a later version.</summary>
    public static HealingMessage? TryDecode(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var from = new ByteReader(bytes, "message between clusters");
            if (from.Byte() != Version)
                return null;
            HealingMessage? message = from.Byte() switch
            {
                SightingKind => new Sighting(ReadPicture(ref from), IsAnswer: false),
                AnswerKind => new Sighting(ReadPicture(ref from), IsAnswer: true),
                MoveKind => ReadMove(ref from),
                _ => null,
            };
            return from.IsEmpty ? message : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static bool Write(ByteWriter to, Sighting sighting)
    {
        var picture = sighting.Picture;
        to.Byte(sighting.IsAnswer ? AnswerKind : SightingKind);
        WriteState(to, picture);
        WriteNumbers(to, picture.HasMajority is { } has ? [.. picture.Sees, has ? 1UL : 0UL] : picture.Sees);
        if (picture.Lineage != 0)
            to.UInt64(picture.Lineage);
        return picture.Members.Count <= MaxMembers
            && picture.Replicas.Count <= MaxMembers
            && picture.Sees.Count < MaxSeen;
    }

    private static bool Write(ByteWriter to, Move move)
    {
        to.Byte(MoveKind);
        WriteMembers(to, move.Who);
        IReadOnlyList<string> addresses = move.IsAutomatic ? [.. move.To.Take(MaxMembers - 1), ""] : move.To;
        to.UInt16(addresses.Count);
        foreach (var address in addresses)
            to.ShortText(address);
        return move.Who.Count <= MaxMembers && move.To.Count <= MaxMembers;
    }

    private static void WriteState(ByteWriter to, ClusterPicture picture)
    {
        WriteMembers(to, picture.Members);
        to.Flag(picture.IsSettled);
        WriteNumbers(to, picture.Replicas);
        to.Int64(picture.SinceMs);
    }

    private static void WriteMembers(ByteWriter to, IReadOnlyList<PicturedMember> members)
    {
        to.UInt16(members.Count);
        foreach (var member in members)
        {
            to.ShortText(member.Address);
            to.Int32(member.Uid);
        }
    }

    private static void WriteNumbers(ByteWriter to, IReadOnlyList<ulong> numbers)
    {
        to.UInt16(numbers.Count);
        foreach (var number in numbers)
            to.UInt64(number);
    }

    private static ClusterPicture ReadPicture(ref ByteReader from)
    {
        var picture = new ClusterPicture(
            ReadMembers(ref from),
            from.Flag(),
            ReadNumbers(ref from, MaxMembers),
            from.Int64(),
            ReadNumbers(ref from, MaxSeen)) { Lineage = from.IsEmpty ? 0 : from.UInt64() };
        return picture.Sees is [.., <= 1 and var mark]
            ? picture with { Sees = [.. picture.Sees.SkipLast(1)], HasMajority = mark == 1 }
            : picture;
    }

    private static Move ReadMove(ref ByteReader from)
    {
        var (who, to) = (ReadMembers(ref from), ReadAddresses(ref from));
        return to is [.. var addresses, ""] ? new(who, addresses) { IsAutomatic = true } : new(who, to);
    }

    private static PicturedMember[] ReadMembers(ref ByteReader from)
    {
        var members = new PicturedMember[CountOf(ref from, MaxMembers, SmallestMemberBytes)];
        foreach (ref var member in members.AsSpan())
            member = new PicturedMember(from.ShortText(), from.Int32());
        return members;
    }

    private static string[] ReadAddresses(ref ByteReader from)
    {
        var addresses = new string[CountOf(ref from, MaxMembers, sizeof(byte))];
        foreach (ref var address in addresses.AsSpan())
            address = from.ShortText();
        return addresses;
    }

    private static ulong[] ReadNumbers(ref ByteReader from, int max)
    {
        var numbers = new ulong[CountOf(ref from, max, sizeof(ulong))];
        foreach (ref var number in numbers.AsSpan())
            number = from.UInt64();
        return numbers;
    }

    private static int CountOf(ref ByteReader from, int max, int itemBytes)
    {
        var count = from.ShortCount(itemBytes);
        return count <= max ? count : throw from.Malformed($"{count} of what may be {max}");
    }
}
