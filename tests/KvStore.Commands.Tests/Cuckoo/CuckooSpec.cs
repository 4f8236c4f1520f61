using System.Text;
using KvStore.Commands.Tests.Bloom;

namespace KvStore.Commands.Tests.Cuckoo;

/// <summary>One store, with helpers for the chunks and dumps of cuckoo filters.</summary>
public abstract class CuckooSpec : BloomSpec
{
    protected static string FromHex(string hex) => Encoding.Latin1.GetString(Convert.FromHexString(hex));

    protected static string ToHex(string bytes) => Convert.ToHexStringLower(Encoding.Latin1.GetBytes(bytes));

    protected string Dump(string key = "k") => Store.Resp("DUMP", key).Split("\r\n", 2)[1][..^2];

    protected List<(string Position, string Bytes)> Chunks(string key = "k")
    {
        List<(string, string)> chunks = [];
        for (var position = "0"; Store.Resp("CF.SCANDUMP", key, position).Split("\r\n", 4)
            is [_, not ":0" and var next, _, var bytes];)
        {
            position = next[1..];
            chunks.Add((position, bytes[..^2]));
        }
        return chunks;
    }

    protected void Insert(int count) =>
        Ask($"CF.INSERT k ITEMS {string.Join(' ', Enumerable.Range(0, count))}").AsSpan().Count(":1").ShouldBe(count);
}
