using System.Diagnostics;
using System.Text;

namespace KvStore.Bench.Loads;

/// <summary>A client that repeats one small command, with a rest of a millisecond, on a thread of its own.</summary>
internal static class LightClient
{
    /// <summary>Returns once it has a first reply. Its task has the later waits, in milliseconds.</summary>
    public static Task<List<double>> Start(int port, string[] command, CancellationToken end)
    {
        var (socket, request) = (LineLoad.Connect(port), Encoding.ASCII.GetBytes(LineLoad.Resp(command)));
        var reply = new byte[256];
        // The first request includes the work for a new connection.
        Ask();
        return Task.Factory.StartNew(
            Repeat, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        List<double> Repeat()
        {
            using var connection = socket;
            List<double> waits = [];
            do
            {
                Thread.Sleep(1);
                waits.Add(Ask());
            }
            while (!end.IsCancellationRequested);
            return waits;
        }

        double Ask()
        {
            var sentAt = Stopwatch.GetTimestamp();
            socket.Send(request);
            var length = socket.Receive(reply);
            return length > 0 && reply[0] != '-'
                ? Stopwatch.GetElapsedTime(sentAt).TotalMilliseconds
                : throw new IOException($"{command[0]} failed: {Encoding.ASCII.GetString(reply, 0, length)}");
        }
    }
}
