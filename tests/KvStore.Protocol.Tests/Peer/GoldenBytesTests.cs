using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Peer;

namespace KvStore.Protocol.Tests.Peer;

/// <summary>
/// <c>Golden/N.txt</c> has the messages that protocol N added: type, manifest and bytes. Nodes of other builds rely on
/// them, so a file never changes. <c>KV_WRITE_PAGES=1</c> writes one that is missing.
/// </summary>
public sealed class GoldenBytesTests
{
    private const int BytesPerLine = 32;

    public static TheoryData<int> Versions =>
        new(Enumerable.Range(ProtocolVersion.Oldest, ProtocolVersion.Newest - ProtocolVersion.Oldest + 1));

    [Theory]
    [MemberData(nameof(Versions))]
    public void The_messages_of_a_protocol_keep_their_bytes(int version)
    {
        var path = Path.Combine(Repository.Root, "tests/KvStore.Protocol.Tests/Peer/Golden", $"{version}.txt");
        var text = string.Concat(PeerCodecTests.Samples.Where(m => m.SinceProtocol == version).Select(Describe));
        if (!File.Exists(path) && Environment.GetEnvironmentVariable("KV_WRITE_PAGES") == "1")
            File.WriteAllText(path, text);

        text.ShouldBe(File.ReadAllText(path), "A new or changed message needs a new protocol: see CONTRIBUTING.md.");
    }

    [Fact]
    public void Every_version_byte_that_release_0_8_sends_is_read()
    {
        foreach (var message in PeerCodecTests.Samples.Where(static m => m.SinceProtocol == ProtocolVersion.Oldest))
        {
            var bytes = PeerCodec.Encode(message);
            for (byte version = 14; version <= ProtocolVersion.Oldest; version++)
            {
                var read = PeerCodec.Decode([version, .. bytes[1..]], PeerCodec.Manifest(message));
                PeerCodec.Encode(read).ShouldBe(bytes);
            }
        }
    }

    [Theory]
    [InlineData(16, 8)]
    [InlineData(41, 0)]
    public void A_reach_report_of_release_0_8_may_lack_its_last_fields(int missingBytes, long diskCeilingBytes)
    {
        var verdict = new HealthVerdict(true, false, 6, 7, diskCeilingBytes);
        var bytes = PeerCodec.Encode(new ReachReport(new(1), new(2), 3, 4, 5, default, []) { Verdict = verdict });

        PeerCodec.Decode(bytes[..^missingBytes], "h").ShouldBeOfType<ReachReport>().Verdict.ShouldBe(verdict);
    }

    [Fact]
    public void Every_kind_of_message_has_golden_bytes() => typeof(PeerMessage).Assembly.GetTypes()
        .Where(static type => type.IsSubclassOf(typeof(PeerMessage)) && !type.IsAbstract)
        .Except(PeerCodecTests.Samples.Select(static message => message.GetType()))
        .ShouldBeEmpty();

    [Fact]
    public void A_node_cannot_report_an_active_version_that_its_build_lacks()
    {
        var bytes = PeerCodec.Encode(new NodeHeartbeat(new(1), 2, "m", "n", "g") { Protocol = new(1, 99, 14, 14, 14) });

        Should.Throw<FormatException>(() => PeerCodec.Decode(bytes, "c")).Message.ShouldContain("out of order");
    }

    [Fact]
    public void A_direct_frame_is_the_manifest_and_the_bytes_of_a_message_that_may_have_one()
    {
        foreach (var message in PeerCodecTests.Samples)
        {
            byte[] frame = [(byte)PeerCodec.Manifest(message)[0], .. PeerCodec.Encode(message)];
            if (message is not (LinkMessage or CopyMessage or Mutations or NamedMutations))
            {
                Should.Throw<FormatException>(() => PeerCodec.DecodeDirect(frame));
                continue;
            }

            PeerCodec.EncodeDirect(message).ShouldBe(frame);
            PeerCodec.EncodeDirect(PeerCodec.DecodeDirect(frame)).ShouldBe(frame);
        }

        Should.Throw<FormatException>(static () => PeerCodec.DecodeDirect([]));
    }

    private static string Describe(PeerMessage message) =>
        $"{message.GetType().Name} '{PeerCodec.Manifest(message)}'\n"
        + string.Concat(PeerCodec.Encode(message).Chunk(BytesPerLine)
            .Select(static line => $"  {BitConverter.ToString(line).Replace('-', ' ')}\n"));
}
