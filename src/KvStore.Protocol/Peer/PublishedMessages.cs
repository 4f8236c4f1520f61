using System.Buffers;
using System.Buffers.Binary;
using KvStore.Core.Replication.Messages;

namespace KvStore.Protocol.Peer;

/// <summary>One message that a client has published.</summary>
/// <param name="isSharded">
/// Whether for subscribers of SSUBSCRIBE, and not for those of SUBSCRIBE and PSUBSCRIBE.
/// </param>
/// <param name="channel">The channel.</param>
/// <param name="content">What it says.</param>
public readonly ref struct PublishedMessage(bool isSharded, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content)
{
    /// <summary>Whether for subscribers of SSUBSCRIBE, and not for those of SUBSCRIBE and PSUBSCRIBE.</summary>
    public bool IsSharded { get; } = isSharded;

    /// <summary>The channel.</summary>
    public ReadOnlySpan<byte> Channel { get; } = channel;

    /// <summary>What it says.</summary>
    public ReadOnlySpan<byte> Content { get; } = content;

    /// <summary>True if no client has published it, and it is a keyspace event of another group.</summary>
    public bool IsKeyEvent { get; init; }
}

/// <summary>
/// The messages of a <see cref="PublishedBatch"/>.
/// <code>
/// messages := message*                                               little-endian
/// message  := u8 kind | string channel | string content
/// kind     := 0 channel | 1 shard channel | 2 keyspace event
/// string   := i32 length | byte*
/// </code>
/// </summary>
public static class PublishedMessages
{
    private const byte ChannelKind = 0;
    private const byte ShardChannelKind = 1;
    private const byte KeyEventKind = 2;

    /// <summary>Checks every message.</summary>
    /// <exception cref="FormatException">The bytes are something else.</exception>
    public static void Validate(ReadOnlySpan<byte> messages)
    {
        foreach (var _ in Read(messages))
        {
            // Reading a message checks it.
        }
    }

    /// <summary>The messages, in the order in which they were published.</summary>
    public static Enumerator Read(ReadOnlySpan<byte> messages) => new(messages);

    /// <summary>Walks over the messages.</summary>
    public ref struct Enumerator
    {
        private ReadOnlySpan<byte> _rest;

        internal Enumerator(ReadOnlySpan<byte> messages)
        {
            _rest = messages;
            Current = default;
        }

        /// <summary>The message at hand.</summary>
        public PublishedMessage Current { get; private set; }

        /// <summary>Allows <c>foreach</c>.</summary>
        public readonly Enumerator GetEnumerator() => this;

        /// <summary>Goes on to the next message; false when there is none.</summary>
        /// <exception cref="FormatException">What follows is none.</exception>
        public bool MoveNext()
        {
            if (_rest.IsEmpty)
                return false;
            var kind = _rest[0] <= KeyEventKind ? _rest[0] : throw Malformed();
            _rest = _rest[1..];
            Current = new(kind == ShardChannelKind, Take(), Take()) { IsKeyEvent = kind == KeyEventKind };
            return true;
        }

        private ReadOnlySpan<byte> Take()
        {
            if (!BinaryPrimitives.TryReadInt32LittleEndian(_rest, out var length)
                || length < 0
                || length > _rest.Length - sizeof(int))
                throw Malformed();
            var taken = _rest.Slice(sizeof(int), length);
            _rest = _rest[(sizeof(int) + length)..];
            return taken;
        }

        private static FormatException Malformed() => new("Malformed messages of subscribers.");
    }

    /// <summary>Collects messages until they are sent.</summary>
    public sealed class Collector
    {
        // What one large message made grow beyond this is given back.
        private const int RetainedBytes = 1 << 20;

        private ArrayBufferWriter<byte> _bytes = new();

        /// <summary>How many bytes they take; 0 for none.</summary>
        public int Length => _bytes.WrittenCount;

        /// <summary>How many bytes one more would take.</summary>
        public static int SizeOf(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content) =>
            1 + sizeof(int) + channel.Length + sizeof(int) + content.Length;

        /// <summary>Adds a message behind the others.</summary>
        public void Add(bool isSharded, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content) =>
            Add(new PublishedMessage(isSharded, channel, content));

        /// <summary>Adds a message or keyspace event behind the others.</summary>
        public void Add(PublishedMessage message)
        {
            _bytes.Write([message.IsKeyEvent ? KeyEventKind : message.IsSharded ? ShardChannelKind : ChannelKind]);
            Write(message.Channel);
            Write(message.Content);
        }

        /// <summary>Gives them away, and begins anew.</summary>
        public byte[] Take()
        {
            var messages = _bytes.WrittenSpan.ToArray();
            if (_bytes.Capacity > RetainedBytes)
                _bytes = new ArrayBufferWriter<byte>();
            else
                _bytes.ResetWrittenCount();
            return messages;
        }

        private void Write(ReadOnlySpan<byte> bytes)
        {
            BinaryPrimitives.WriteInt32LittleEndian(_bytes.GetSpan(sizeof(int)), bytes.Length);
            _bytes.Advance(sizeof(int));
            _bytes.Write(bytes);
        }
    }
}
