using System.Buffers;
using System.Net.Sockets;
using System.Text;

namespace KvStore.Bench.Loads;

/// <summary>Writes exactly so many keys of 16 bytes, with values of 64.</summary>
internal static class Filler
{
    private const int KeysAtOnce = 1000;

    public static string Value { get; } = new('0', 64);

    public static string Key(int number) => $"key:{number:D12}";

    public static IEnumerable<string> Keys(int count) => Enumerable.Range(0, count).Select(Key);

    public static Task FillAsync(int port, int keys) => FillAsync(port, Keys(keys));

    public static async Task FillAsync(int port, IEnumerable<string> keys)
    {
        using var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync("127.0.0.1", port);
        var stream = client.GetStream();
        var requests = new ArrayBufferWriter<byte>();
        var replies = new byte[64 * 1024];
        foreach (var batch in keys.Chunk(KeysAtOnce))
        {
            requests.ResetWrittenCount();
            foreach (var key in batch)
                Encoding.ASCII.GetBytes($"*3\r\n$3\r\nSET\r\n${key.Length}\r\n{key}\r\n$64\r\n{Value}\r\n", requests);
            await stream.WriteAsync(requests.WrittenMemory);
            for (var lines = 0; lines < batch.Length;)
            {
                var read = await stream.ReadAsync(replies);
                if (read == 0 || replies.AsSpan(0, read).Contains((byte)'-'))
                    throw new InvalidOperationException(
                        $"A key was not taken: {Encoding.ASCII.GetString(replies, 0, read)}");
                lines += replies.AsSpan(0, read).Count((byte)'\n');
            }
        }
    }
}
