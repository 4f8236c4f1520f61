using System.Buffers.Binary;
using System.Text;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Collections;

/// <summary>Names and values in every form that a page packs, and ones that only resemble those forms.</summary>
internal sealed class MemberSamples(Random random)
{
    private static readonly string[] NearIntegers =
    [
        "", "0", "-0", "007", "-07", "+12", "12a", "---", "999999999999999999", "-99999999999999999",
        "9223372036854775807", "-9223372036854775808", "18446744073709551616", "100", "-10", "1.5", "12 ",
    ];

    private long _entries;

    public byte[] Name(KeyType type, VersionStamp version, int names)
    {
        var number = random.Next(names);
        if (type < KeyType.List || random.Next(8) == 0)
            return random.Next(4) == 0 ? Text($"{(number * 7919L) - 5000}") : Text(number);
        // As a push or XADD does, as a later write to that member, or with any stamp.
        var clock = random.Next(4) switch
        {
            0 => (ulong)random.NextInt64(),
            1 => version.Clock - (ulong)random.Next(100_000),
            _ => version.Clock - 1,
        };
        var name = new byte[type == KeyType.List ? 16 : 33];
        if (type == KeyType.Stream)
        {
            name[0] = 0xFF;
            var ms = random.Next(8) == 0 ? (ulong)random.NextInt64() * 2 : clock >> 16;
            BinaryPrimitives.WriteUInt128BigEndian(name.AsSpan(1), new(ms, random.Next(9) == 0 ? ulong.MaxValue : 3));
        }
        var time = type == KeyType.Stream ? clock : random.Next(3) == 0 ? ~(clock | (1UL << 63)) : clock | (1UL << 63);
        var writer = random.Next(6) == 0 ? (ulong)random.Next(50) : version.Incarnation.Value;
        BinaryPrimitives.WriteUInt128BigEndian(name.AsSpan(name.Length - 16), new(time, writer));
        return name;
    }

    public byte[] Value(KeyType type) => random.Next(40) switch
    {
        0 => Bytes(random.Next(random.Next(6) == 0 ? 6_000 : 400)),
        1 => Bytes(8),
        _ when type == KeyType.SortedSet => [(byte)random.Next(3), (byte)random.Next(40), 0, 0, 0, 0, 0, 0],
        _ when type == KeyType.Stream => Fields(),
        _ => Short(),
    };

    private static byte[] Text(string text) => Encoding.ASCII.GetBytes(text);

    private static byte[] Text(int number) => Text(number < NearIntegers.Length
        ? NearIntegers[number]
        : $"{new string('m', number % 7 == 0 ? number % 200 : 1)}{number}");

    private byte[] Short() =>
        random.Next(2) == 0 ? Text(random.Next(40)) : Text($"{random.NextInt64() >> random.Next(64)}");

    private byte[] Bytes(int length)
    {
        var bytes = new byte[length];
        random.NextBytes(bytes);
        return bytes;
    }

    private byte[] Fields()
    {
        var number = ++_entries % 16_000;
        List<byte> value = number < 128 ? [(byte)number] : [(byte)(number | 0x80), (byte)(number >> 7)];
        foreach (var field in random.Next(12) == 0 ? random.GetItems(["a", "bb", ""], random.Next(4)) : ["a", "bb"])
        {
            var part = Short();
            value.AddRange([(byte)field.Length, .. Text(field), (byte)part.Length, .. part]);
        }
        return [.. value.SkipLast(random.Next(30) == 0 ? 1 : 0)];
    }
}
