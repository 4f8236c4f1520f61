using System.Collections.Immutable;
using System.Text;

namespace KvStore.Actors.PublishSubscribe;

/// <summary>
/// The registry's messages as bytes, little-endian; node and text as in <see cref="MembershipCodec"/>:
/// <code>
/// message := u8 version | u8 kind | node from | body
/// Status  := u8 is reply | u16 count | (node owner | i64 version | i64 pruned below)*
/// Delta   := u16 count | bucket*
/// bucket := node owner | i64 base | i64 upto | i64 pruned below | u8 flags | u16 count | change* ; flags: 1 full, 2
/// has more change := u8 1 | text topic | text, empty | i64 version | u8 is present
/// </code>
/// </summary>
/// <remarks>Reading throws <see cref="FormatException"/>, and nothing else, whatever the bytes.</remarks>
internal static class PubSubCodec
{
    public const byte Version = 1;

    /// <summary>As many as there can be members.</summary>
    public const int MaxBuckets = 4096;

    /// <summary>A delta's elements are bounded by a setting, and by this.</summary>
    public const int MaxChanges = ushort.MaxValue;

    /// <summary>Topics are words.</summary>
    public const int MaxTopicBytes = 1024;

    private const int MinDigestBytes = MembershipCodec.MinNodeBytes + (2 * sizeof(long));
    private const int MinChangeBytes = 1 + sizeof(ushort) + sizeof(ushort) + sizeof(long) + 1;
    private const int MinBucketBytes = MembershipCodec.MinNodeBytes + (3 * sizeof(long)) + 1 + sizeof(ushort);
    private const byte KindStatus = 1;
    private const byte KindDelta = 2;
    // A change names a topic and no group: the room for other keys is left in its bytes.
    private const byte KeyIsTopic = 1;
    private const byte FlagFull = 1;
    private const byte FlagMore = 2;

    public static byte[] Encode(IPubSubMessage message)
    {
        var writer = new ByteWriter(WireFields.UsualBytes);
        Write(writer, message);
        return writer.ToArray();
    }

    public static void Write(ByteWriter writer, IPubSubMessage message)
    {
        writer.Byte(Version);
        switch (message)
        {
            case PubSubStatus status:
                writer.Byte(KindStatus);
                MembershipCodec.WriteNode(writer, status.From);
                writer.Flag(status.IsReply);
                writer.Count(status.Digests.Length, MaxBuckets, "buckets");
                foreach (var digest in status.Digests)
                {
                    MembershipCodec.WriteNode(writer, digest.Owner);
                    writer.Int64(digest.Version);
                    writer.Int64(digest.PrunedBelow);
                }
                break;
            case PubSubDelta delta:
                writer.Byte(KindDelta);
                MembershipCodec.WriteNode(writer, delta.From);
                writer.Count(delta.Buckets.Length, MaxBuckets, "buckets");
                foreach (var bucket in delta.Buckets)
                    WriteBucket(writer, bucket);
                break;
            default:
                throw new ArgumentException($"There is no encoding of {message.GetType().Name}.", nameof(message));
        }
    }

    public static IPubSubMessage Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = ByteReader.OfSpan(bytes, "registry message");
        var version = reader.Byte();
        if (version != Version)
            throw new FormatException($"A registry message of the version {version}; this node speaks {Version}.");
        var kind = reader.Byte();
        var from = MembershipCodec.ReadNode(ref reader);
        IPubSubMessage message = kind switch
        {
            KindStatus => ReadStatus(ref reader, from),
            KindDelta => ReadDelta(ref reader, from),
            _ => throw new FormatException($"{kind} is no kind of registry message."),
        };
        reader.End();
        return message;
    }

    /// <summary>An upper bound on what a change of that topic takes.</summary>
    internal static int MaxBytesOf(string topic) => MinChangeBytes + (3 * topic.Length);

    internal static void ThrowIfTooLong(string topic)
    {
        if (Encoding.UTF8.GetByteCount(topic) > MaxTopicBytes)
            throw new ArgumentException(
                $"A topic of more than {MaxTopicBytes} bytes cannot be announced.", nameof(topic));
    }

    private static void WriteBucket(ByteWriter writer, BucketDelta bucket)
    {
        MembershipCodec.WriteNode(writer, bucket.Owner);
        writer.Int64(bucket.Base);
        writer.Int64(bucket.Upto);
        writer.Int64(bucket.PrunedBelow);
        writer.Byte((byte)((bucket.IsFull ? FlagFull : 0) | (bucket.HasMore ? FlagMore : 0)));
        writer.Count(bucket.Changes.Length, MaxChanges, "changes");
        foreach (var change in bucket.Changes)
        {
            writer.Byte(KeyIsTopic);
            writer.Text(change.Topic, MaxTopicBytes, "topic");
            writer.Text("", 0, "group");
            writer.Int64(change.Version);
            writer.Flag(change.IsPresent);
        }
    }

    private static PubSubStatus ReadStatus(ref ByteReader reader, UniqueAddress from)
    {
        var isReply = reader.Flag();
        var count = reader.Count(MaxBuckets, MinDigestBytes, "buckets");
        var digests = ImmutableArray.CreateBuilder<BucketDigest>(count);
        for (var i = 0; i < count; i++)
            digests.Add(new BucketDigest(MembershipCodec.ReadNode(ref reader), reader.Count64(), reader.Count64()));
        return new PubSubStatus(from, digests.MoveToImmutable(), isReply);
    }

    private static PubSubDelta ReadDelta(ref ByteReader reader, UniqueAddress from)
    {
        var count = reader.Count(MaxBuckets, MinBucketBytes, "buckets");
        var buckets = ImmutableArray.CreateBuilder<BucketDelta>(count);
        for (var i = 0; i < count; i++)
            buckets.Add(ReadBucket(ref reader));
        return new PubSubDelta(from, buckets.MoveToImmutable());
    }

    private static BucketDelta ReadBucket(ref ByteReader reader)
    {
        var owner = MembershipCodec.ReadNode(ref reader);
        var from = reader.Count64();
        var upto = reader.Count64();
        var prunedBelow = reader.Count64();
        var flags = reader.Byte();
        if (flags > (FlagFull | FlagMore))
            throw new FormatException($"The flags {flags} mean nothing.");
        var count = reader.Count(MaxChanges, MinChangeBytes, "changes");
        var changes = ImmutableArray.CreateBuilder<BucketChange>(count);
        for (var i = 0; i < count; i++)
            changes.Add(ReadChange(ref reader, from, upto));
        return new BucketDelta(
            owner,
            from,
            upto,
            prunedBelow,
            (flags & FlagFull) != 0,
            (flags & FlagMore) != 0,
            changes.MoveToImmutable());
    }

    private static BucketChange ReadChange(ref ByteReader reader, long from, long upto)
    {
        var kind = reader.Byte();
        if (kind != KeyIsTopic)
            throw new FormatException($"{kind} is no kind of key.");
        var topic = reader.Text(MaxTopicBytes);
        reader.Text(maxBytes: 0);
        var version = reader.Count64();
        if (version <= from || version > upto)
            throw new FormatException($"The change {version} in a delta of those after {from} up to {upto}.");
        return new BucketChange(topic, version, reader.Flag());
    }
}
