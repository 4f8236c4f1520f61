using System.Text;
using KvStore.Protocol.Peer;

namespace KvStore.Protocol.Tests.Peer;

public sealed class PublishedMessagesTests
{
    [Fact]
    public void Messages_come_back_as_they_were_published_and_in_order()
    {
        Read(Published()).ShouldBe(["news: hello", "shard part: ", ": \0\u00ff\n"]);
    }

    [Fact]
    public void The_wire_format_is_what_it_was()
    {
        var collector = new PublishedMessages.Collector();
        collector.Add(isSharded: true, "ab"u8, "c"u8);
        Convert.ToHexString(collector.Take()).ShouldBe("01" + "02000000" + "6162" + "01000000" + "63");
    }

    [Fact]
    public void The_size_that_is_told_beforehand_is_the_one_it_has()
    {
        var collector = new PublishedMessages.Collector();
        collector.Length.ShouldBe(0);
        collector.Add(isSharded: false, "news"u8, "hello"u8);
        var length = collector.Length;
        collector.Add(isSharded: false, "other"u8, "x"u8);
        (collector.Length - length).ShouldBe(PublishedMessages.Collector.SizeOf("other"u8, "x"u8));
        collector.Take();
        collector.Length.ShouldBe(0);
        collector.Add(isSharded: false, "next"u8, "y"u8);
        Read(collector.Take()).ShouldBe(["next: y"]);
    }

    [Fact]
    public void Bytes_that_are_cut_or_changed_are_refused_or_other_messages_and_nothing_else()
    {
        var bytes = Published();
        for (var length = 0; length < bytes.Length; length++)
        {
            var cut = bytes[..length];
            if (length is not (0 or 18 or 31))
                Should.Throw<FormatException>(() => PublishedMessages.Validate(cut), $"{length} bytes");
        }
        Should.Throw<FormatException>(() => PublishedMessages.Validate([9, .. bytes.AsSpan(1)]));
        var random = new Random(7);
        for (var round = 0; round < 20_000; round++)
        {
            var changed = (byte[])bytes.Clone();
            for (var i = 0; i < 3; i++)
                changed[random.Next(changed.Length)] = (byte)random.Next(256);
            try
            {
                Read(changed).Count.ShouldBeLessThan(10);
            }
            catch (FormatException)
            {
                // That is what it may throw.
            }
        }
    }

    private static byte[] Published()
    {
        var collector = new PublishedMessages.Collector();
        collector.Add(isSharded: false, "news"u8, "hello"u8);
        collector.Add(isSharded: true, "part"u8, []);
        collector.Add(isSharded: false, [], [0, 255, 10]);
        return collector.Take();
    }

    private static List<string> Read(byte[] messages)
    {
        var read = new List<string>();
        foreach (var m in PublishedMessages.Read(messages))
            read.Add((m.IsSharded ? "shard " : "") + Latin1(m.Channel) + ": " + Latin1(m.Content));
        return read;
    }

    private static string Latin1(ReadOnlySpan<byte> bytes) => Encoding.Latin1.GetString(bytes);
}
