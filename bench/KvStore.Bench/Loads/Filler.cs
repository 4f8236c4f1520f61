using System.Net.Sockets;
using System.Text;

namespace KvStore.Bench.Loads;

/// <summary>Writes exactly so many keys of 16 bytes, with values of 64.</summary>
internal static class Filler
{
    private const int KeysAtOnce = 1000;

    public static string Key(int number) => $"key:{number:D12}";

    public static IEnumerable<string> Keys(int count) => Enumerable.Range(0, count).Select(Key);

    public static Task FillAsync(int port, int keys) => FillAsync(port, Keys(keys));

    public static async Task FillAsync(int port, IEnumerable<string> keys)
    {
        using var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync("127.0.0.1", port);
        var stream = client.GetStream();
        var value = new string('0', 64);
        var replies = new byte[64 * 1024];
        foreach (var batch in keys.Chunk(KeysAtOnce))
        {
            var text = string.Concat(batch.Select(key => LineLoad.Resp("SET", key, value)));
            await stream.WriteAsync(Encoding.ASCII.GetBytes(text));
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
