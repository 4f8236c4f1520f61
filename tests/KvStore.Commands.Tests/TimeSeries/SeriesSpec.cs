using System.Text;
using KvStore.Serving.Pipeline;

namespace KvStore.Commands.Tests.TimeSeries;

/// <summary>One store whose protocol has time series.</summary>
public abstract class SeriesSpec : IDisposable
{
    protected SeriesSpec()
    {
        Store = new(memory: Budget);
    }

    protected MemoryBudget Budget { get; } = new(limitBytes: 1 << 20);

    private protected TestStore Store { get; }

    public void Dispose()
    {
        Store.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Sends commands that semicolons separate, and returns the replies with blanks for line ends.</summary>
    protected string Ask(string commands) =>
        string.Concat(commands.Split("; ").Select(command => Finish(Store.Resp(command.Split(' ')))))
            .Replace("\r\n", " ", StringComparison.Ordinal).TrimEnd();

    /// <summary>Runs the remaining slices of a command.</summary>
    protected string Finish(string reply = "")
    {
        for (var slices = 0; Store.IsSuspended && slices < 10_000; slices++)
        {
            if (Store.Session.SlowedBy is not null && !Store.MayResume())
                break;
            reply += Store.Resume();
        }
        return reply;
    }

    /// <summary>Adds one sample a second to the key k.</summary>
    protected void Fill(int count, Func<int, double> valueOf)
    {
        foreach (var some in Enumerable.Range(0, count).Chunk(500))
            Ask($"TS.MADD {string.Join(' ', some.Select(i => $"k {i * 1_000L} {valueOf(i)}"))}");
    }

    protected byte[] Dump(string key) => Encoding.Latin1.GetBytes(Store.Resp("DUMP", key).Split("\r\n", 2)[1][..^2]);

    protected string Restore(string key, byte[] payload) =>
        Store.Resp("RESTORE", key, "0", Encoding.Latin1.GetString(payload), "REPLACE").TrimEnd();
}
