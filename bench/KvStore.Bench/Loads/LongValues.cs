using System.Buffers;
using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Loads;

/// <summary>
/// Writes and reads incompressible values of 4 KiB. A value is a random stamp, and then bytes that follow from the
/// stamp and the key, so every reply is checked in full.
/// </summary>
internal static class LongValues
{
    public const int ValueBytes = 4096;

    private const int SetsAtOnce = 64;

    private static ReadOnlySpan<byte> Head => "$4096\r\n"u8;

    private static int ReplyBytes => Head.Length + ValueBytes + 2;

    /// <summary>Sets the keys with these numbers through one connection, and returns how many they were.</summary>
    public static Task<long> SetAsync(Server server, IEnumerable<int> keys) => OnOwnThreadAsync(() =>
    {
        using var socket = Connect(server);
        var (requests, replies, count) = (new ArrayBufferWriter<byte>(), new byte[SetsAtOnce * 5], 0L);
        foreach (var batch in keys.Chunk(SetsAtOnce))
        {
            requests.ResetWrittenCount();
            foreach (var key in batch)
            {
                Encoding.ASCII.GetBytes($"*3\r\n$3\r\nSET\r\n$16\r\n{Filler.Key(key)}\r\n", requests);
                requests.Write(Head);
                Compose(key, (ulong)Random.Shared.NextInt64(), requests.GetSpan(ValueBytes)[..ValueBytes]);
                requests.Advance(ValueBytes);
                requests.Write("\r\n"u8);
            }
            socket.Send(requests.WrittenSpan);
            var all = replies.AsSpan(0, batch.Length * 5);
            for (var length = 0; length < all.Length;)
                length += Receive(socket, all[length..]);
            if (all.Count("+OK\r\n"u8) != batch.Length)
                throw new InvalidOperationException($"{server.Name} refused a SET: {Encoding.ASCII.GetString(all)}");
            count += batch.Length;
        }
        return count;
    });

    /// <summary>Reads random keys below a number. Each client sends again as soon as it has its replies.</summary>
    public static Task<LoadResult> GetAsync(Server server, int keys, TimeSpan time, int clients, int pipeline = 1) =>
        OnOwnThreadAsync(() =>
        {
            var readers = new Dictionary<Socket, Reader>();
            try
            {
                while (readers.Count < clients)
                {
                    var socket = Connect(server);
                    readers[socket] = new Reader(server.Name, socket, keys, pipeline);
                }
                return Get(readers, time);
            }
            finally
            {
                foreach (var socket in readers.Keys)
                    socket.Dispose();
            }
        });

    private static LoadResult Get(Dictionary<Socket, Reader> readers, TimeSpan time)
    {
        var (latencies, clock) = (new List<double>(), Stopwatch.StartNew());
        var (waiting, ready) = (readers.Keys.ToList(), new List<Socket>());
        foreach (var reader in readers.Values)
            reader.Send();
        while (waiting.Count > 0)
        {
            ready.Clear();
            ready.AddRange(waiting);
            if (ready.Count > 1)
                Socket.Select(ready, checkWrite: null, checkError: null, Launcher.Patience);
            if (ready.Count == 0)
                throw new TimeoutException("gave up waiting: the reply to a GET");
            foreach (var socket in ready)
            {
                if (!readers[socket].TryFinish(latencies))
                    continue;
                if (clock.Elapsed < time)
                    readers[socket].Send();
                else
                    waiting.Remove(socket);
            }
        }
        return LoadResult.Of(latencies, clock.Elapsed);
    }

    private static Task<T> OnOwnThreadAsync<T>(Func<T> run) =>
        Task.Factory.StartNew(run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static Socket Connect(Server server)
    {
        var socket = LineLoad.Connect(server.Port);
        socket.ReceiveTimeout = socket.SendTimeout = (int)Launcher.Patience.TotalMilliseconds;
        return socket;
    }

    private static int Receive(Socket socket, Span<byte> room) =>
        socket.Receive(room) is > 0 and var read ? read : throw new IOException("The server closed the connection.");

    // The mixing is one round of SplitMix64's.
    private static void Compose(int key, ulong stamp, Span<byte> value)
    {
        var words = MemoryMarshal.Cast<byte, ulong>(value);
        words[0] = stamp;
        var state = stamp + (ulong)key;
        for (var i = 1; i < words.Length; i++)
        {
            state += 0x9E3779B97F4A7C15;
            var mixed = (state ^ (state >> 30)) * 0xBF58476D1CE4E5B9;
            words[i] = mixed ^ (mixed >> 27);
        }
    }

    private sealed class Reader(string server, Socket socket, int keys, int pipeline)
    {
        private readonly int[] _asked = new int[pipeline];
        private readonly byte[] _replies = new byte[pipeline * ReplyBytes];
        private readonly byte[] _expected = new byte[ValueBytes];
        private readonly ArrayBufferWriter<byte> _requests = new();
        private int _length;
        private long _sentAt;

        public void Send()
        {
            _requests.ResetWrittenCount();
            for (var i = 0; i < _asked.Length; i++)
            {
                _asked[i] = Random.Shared.Next(keys);
                Encoding.ASCII.GetBytes($"*2\r\n$3\r\nGET\r\n$16\r\n{Filler.Key(_asked[i])}\r\n", _requests);
            }
            (_length, _sentAt) = (0, Stopwatch.GetTimestamp());
            socket.Send(_requests.WrittenSpan);
        }

        /// <summary>Receives once. With all replies there, it notes their latency and returns true.</summary>
        public bool TryFinish(List<double> latencies)
        {
            _length += Receive(socket, _replies.AsSpan(_length));
            var ms = Stopwatch.GetElapsedTime(_sentAt).TotalMilliseconds;
            // A nil or an error is shorter than a value, so it must be noticed before the buffer is full.
            for (var at = 0; at < _length; at += ReplyBytes)
            {
                var reply = _replies.AsSpan(at, Math.Min(_length - at, 200));
                if (!reply.StartsWith(Head) && !Head.StartsWith(reply))
                    throw new InvalidOperationException($"{server} answered a GET: {Encoding.ASCII.GetString(reply)}");
            }
            if (_length < _replies.Length)
                return false;
            for (var i = 0; i < _asked.Length; i++)
            {
                var value = _replies.AsSpan((i * ReplyBytes) + Head.Length, ValueBytes);
                Compose(_asked[i], MemoryMarshal.Read<ulong>(value), _expected);
                if (!value.SequenceEqual(_expected))
                    throw new InvalidOperationException($"{server} has a wrong value for {Filler.Key(_asked[i])}.");
                latencies.Add(ms);
            }
            return true;
        }
    }
}
