using System.Text;

namespace KvStore.EndToEnd.Tests.Processes;

/// <summary>Writes the protobuf PDUs of Akka.Remote (WireFormats.proto, ContainerFormats.proto) without Akka.</summary>
internal static class AkkaPdus
{
    private const int SelectionSerializer = 6;
    private const int PubSubSerializer = 9;
    private const int MiscSerializer = 16;
    private const int SystemMessageSerializer = 22;

    public static byte[] PoisonPill => Payload(MiscSerializer, "PP", []);

    public static byte[] Kill => Payload(MiscSerializer, "K", []);

    public static byte[] Restart => Payload(MiscSerializer, "IR", []);

    public static byte[] Associate(string system, string host, int port, int uid = 1) => Field(2, [
        .. Number(1, 1),
        .. Field(2, [
            .. Field(1, [.. Text(1, system), .. Text(2, host), .. Number(3, port), .. Text(4, "tcp")]),
            .. Fixed64(2, uid),
        ]),
    ]);

    /// <summary>A message in its envelope. A system message has a sequence number, counted from 0.</summary>
    public static byte[] Envelope(string recipient, string sender, byte[] payload, long sequence = -1) =>
        Field(1, Field(2, [
            .. Field(1, Text(1, recipient)), .. Field(2, payload), .. Field(4, Text(1, sender)),
            .. Fixed64(5, sequence),
        ]));

    public static byte[] Payload(int serializer, string manifest, byte[] message) =>
        [.. Field(1, message), .. Number(2, serializer), .. Text(3, manifest)];

    public static byte[] SystemMessage(string name) =>
        Payload(SystemMessageSerializer, $"Akka.Dispatch.SysMsg.{name}, Akka", []);

    /// <summary>The payload for an actor selection, whose recipient is the root guardian.</summary>
    public static byte[] Selection(string path, byte[] payload) => Payload(SelectionSerializer, "", [
        .. Field(1, payload),
        .. path.Split('/')[1..].SelectMany(static name => Field(2, [.. Number(1, 1), .. Text(2, name)])),
    ]);

    public static byte[] Publish(string topic, byte[] payload) =>
        Payload(PubSubSerializer, "E", [.. Text(1, topic), .. Field(3, payload)]);

    /// <summary>Whether a PDU is a short payload that begins with an acknowledgement.</summary>
    public static bool IsAcknowledgement(ReadOnlySpan<byte> pdu) => pdu is [0x0A, < 0x80, 0x0A, ..];

    private static byte[] Text(int number, string text) => Field(number, Encoding.UTF8.GetBytes(text));

    private static byte[] Field(int number, byte[] value) =>
        [(byte)((number << 3) | 2), .. Varint(value.Length), .. value];

    private static byte[] Number(int number, int value) => [(byte)(number << 3), .. Varint(value)];

    private static byte[] Fixed64(int number, long value) =>
        [(byte)((number << 3) | 1), .. BitConverter.GetBytes(value)];

    private static byte[] Varint(int value) =>
        value < 0x80 ? [(byte)value] : [(byte)(value | 0x80), .. Varint(value >> 7)];
}
