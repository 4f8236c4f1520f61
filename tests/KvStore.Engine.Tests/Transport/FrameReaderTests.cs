using System.Diagnostics;
using Xunit.Abstractions;

namespace KvStore.Engine.Tests.Transport;

public sealed class FrameReaderTests(ITestOutputHelper output)
{
    private static readonly int FuzzInputs = FuzzRuns.Of(1_000_000);
    private const int MaxFrameBytes = 128_000;

    [Fact]
    public void The_buffer_of_a_large_frame_is_kept_until_many_small_ones_have_come()
    {
        var reader = new FrameReader(MaxFrameBytes);
        reader.Trust(MaxFrameBytes);
        int RoomAfter(int length)
        {
            BitConverter.TryWriteBytes(reader.Room().Span, length);
            reader.Received(sizeof(int));
            while (!reader.TryRead(out _))
                reader.Received(Math.Min(reader.Room().Length, sizeof(int) + length - reader.PendingBytes));
            return reader.Room().Length;
        }

        RoomAfter(100_000).ShouldBeGreaterThan(100_000);
        for (var i = 0; i < 15; i++)
            RoomAfter(10).ShouldBeGreaterThan(100_000);
        RoomAfter(10).ShouldBe(FrameReader.UsualBytes);
    }

    [Fact]
    public void Frames_come_out_however_the_bytes_arrive()
    {
        var random = new Random(5);
        var (stream, sent) = SampleStream(random, 300);
        for (var run = 0; run < 10; run++)
        {
            var reader = new FrameReader(MaxFrameBytes);
            var received = new List<string>();
            var at = 0;
            while (at < stream.Length)
            {
                var room = reader.Room();
                var count = Math.Min(Math.Min(stream.Length - at, room.Length), 1 + random.Next(run == 0 ? 3 : 5000));
                stream.AsSpan(at, count).CopyTo(room.Span);
                at += count;
                reader.Received(count);
                while (reader.TryRead(out var frame))
                    received.Add(Convert.ToHexString(FrameChecksum.Verify(frame)[1..]));
            }
            received.ShouldBe(sent);
        }
    }

    [Theory]
    [InlineData(20)]
    [InlineData(8300)]
    public void No_message_comes_of_frames_in_which_a_bit_has_changed(int payloadBytes)
    {
        var stream = RawFrames.Message(new byte[payloadBytes]);
        Feed(stream).ShouldBe(1);
        for (var at = 0; at < stream.Length; at++)
        {
            var damaged = stream.ToArray();
            damaged[at] ^= (byte)(1 << (at % 8));
            var messages = 0;
            // A length that has grown is no error yet: the reader waits for more.
            (Record.Exception(() => messages = Feed(damaged)) is null or FormatException).ShouldBeTrue();
            messages.ShouldBe(0, $"byte {at}");
        }
    }

    [Fact]
    public void The_checksum_is_CRC_32C()
    {
        byte[] framed = [0, 0, 0, 0, .. "123456789"u8, 0, 0, 0, 0];
        FrameChecksum.Seal(framed);
        Convert.ToHexString(framed).ShouldBe("0D000000" + "313233343536373839" + "839206E3");
    }

    [Fact]
    public void A_length_beyond_the_limit_is_refused_before_the_frame_arrives()
    {
        var reader = new FrameReader(1000);
        new byte[] { 0xE9, 0x03, 0, 0 }.CopyTo(reader.Room());
        reader.Received(4);
        Should.Throw<FormatException>(() => reader.TryRead(out _)).Message.ShouldBe(
            "A frame of 1001 bytes, where 1 to 1000 are allowed.");
    }

    [Fact]
    public void A_peer_that_announces_much_and_sends_little_holds_little()
    {
        var reader = new FrameReader(100_000_000);
        new byte[] { 0, 0, 0, 5 }.CopyTo(reader.Room());
        reader.Received(4);
        reader.TryRead(out _).ShouldBeFalse();
        reader.Room();
        reader.BufferBytes.ShouldBeLessThan(1024);
    }

    [Fact]
    public void The_memory_of_a_large_frame_is_given_back()
    {
        var reader = new FrameReader(10_000_000);
        reader.Trust(10_000_000);
        BitConverter.GetBytes(5_000_000).CopyTo(reader.Room());
        reader.Received(4);
        var left = 5_000_000;
        while (left > 0)
        {
            var count = Math.Min(left, reader.Room().Length);
            reader.Received(count);
            left -= count;
        }
        reader.TryRead(out var frame).ShouldBeTrue();
        frame.Length.ShouldBe(5_000_000);
        reader.Room();
        reader.BufferBytes.ShouldBe(FrameReader.UsualBytes);
    }

    [Trait("Category", FuzzRuns.Category)]
    [Fact]
    public void Random_and_mutated_streams_give_frames_or_one_kind_of_error_within_bounded_memory()
    {
        var random = new Random(99);
        var samples = Enumerable.Range(0, 50).Select(_ => SampleStream(random, 3).Stream)
            .Append(RawFrames.Message(new byte[20_000]))
            .Append(
                Handshake.Write(
                    new Hello(
                        Channel.Data,
                        new PeerIdentity(new Address("akka.tcp", "kv", "host", 1), 7),
                        new Address("akka.tcp", "kv", "other", 2))))
            .Append(Handshake.WriteAccept(new PeerIdentity(new Address("akka.tcp", "kv", "host", 1), 7)))
            .Append(Handshake.WriteRefuse("no"))
            .ToArray();
        var clock = Stopwatch.StartNew();
        var (frames, malformed, versions, largest) = (0, 0, 0, 0L);
        for (var i = 0; i < FuzzInputs; i++)
        {
            var input = Resealed(FuzzInput.Next(random, samples));
            var before = GC.GetAllocatedBytesForCurrentThread();
            try
            {
                frames += Feed(input);
            }
            catch (FormatException)
            {
                malformed++;
            }
            catch (ProtocolVersionException)
            {
                versions++;
            }
            largest = Math.Max(largest, GC.GetAllocatedBytesForCurrentThread() - before);
        }
        output.WriteLine(
            $"{FuzzInputs} inputs in {clock.ElapsedMilliseconds} ms: {frames} frames, {malformed} malformed, {versions} of another version, at most {largest} bytes allocated for one");
        frames.ShouldBeGreaterThan(FuzzInputs / 10);
        malformed.ShouldBeGreaterThan(FuzzInputs / 10);
        largest.ShouldBeLessThan(512 * 1024);
    }

    /// <summary>With checksums that match, or next to no stream would be read past its first change.</summary>
    private static byte[] Resealed(ReadOnlySpan<byte> input)
    {
        var bytes = input.ToArray();
        for (var rest = bytes.AsSpan(); rest.Length > Frames.LengthBytes;)
        {
            var size = Frames.LengthBytes + (long)BitConverter.ToUInt32(rest);
            if (size <= Frames.LengthBytes + FrameChecksum.Bytes || size > rest.Length)
                break;
            if ((FrameKind)rest[Frames.LengthBytes] is FrameKind.Message)
                FrameChecksum.Seal(rest[..(int)size]);
            rest = rest[(int)size..];
        }
        return bytes;
    }

    /// <summary>How many handshakes and whole messages the bytes have.</summary>
    private static int Feed(ReadOnlySpan<byte> input)
    {
        var reader = new FrameReader(MaxFrameBytes);
        var frames = 0;
        while (!input.IsEmpty)
        {
            var room = reader.Room().Span;
            var count = Math.Min(input.Length, room.Length);
            input[..count].CopyTo(room);
            input = input[count..];
            reader.Received(count);
            while (reader.TryRead(out var frame))
            {
                if (frame[0] == (byte)FrameKind.Hello)
                    Handshake.ReadHello(frame);
                else if (frame[0] is (byte)FrameKind.Accept or (byte)FrameKind.Refuse)
                    Handshake.ReadReply(frame);
                else
                    FrameChecksum.Verify(frame);
                frames++;
            }
        }
        return frames;
    }

    private static (byte[] Stream, List<string> Sent) SampleStream(Random random, int count)
    {
        var stream = new MemoryStream();
        var sent = new List<string>();
        for (var i = 0; i < count; i++)
        {
            var payload = new byte[random.Next(i % 50 == 49 ? 40_000 : 40)];
            random.NextBytes(payload);
            stream.Write(RawFrames.Message(payload));
            sent.Add(Convert.ToHexString(payload));
        }
        return (stream.ToArray(), sent);
    }
}
