using System.Text;
using KvStore.Cli.Lines;
using KvStore.Cli.Printing;

namespace KvStore.Cli.Tests;

/// <summary>Runs <c>kv</c> and keeps what it prints; it never waits between two looks.</summary>
internal sealed class KvRun
{
    private readonly MemoryStream _output = new();
    private readonly MemoryStream _error = new();
    private readonly Clock _clock = new();

    public string Output => Encoding.UTF8.GetString(_output.ToArray());

    public string Error => Encoding.UTF8.GetString(_error.ToArray());

    /// <summary>The standard input.</summary>
    public byte[] Input { get; set; } = [];

    /// <summary>Called instead of each wait.</summary>
    public Action OnPause { get; set; } = static () => { };

    /// <summary>Lengthens each pause on the clock, since <c>--timeout</c> also limits real waits for replies.</summary>
    public int PauseFactor { get; set; } = 1;

    /// <summary>What a person types at the prompt; null where no person is there.</summary>
    public string? Typed { get; set; }

    /// <summary>Advances the clock, which otherwise moves only by the pauses.</summary>
    public void Pass(TimeSpan time) => _clock.Ticks += time.Ticks;

    public Task<int> RunAsync(params string[] words)
    {
        _output.SetLength(0);
        _error.SetLength(0);
        return KvCommand.RunAsync(words, new Terminal(new MemoryStream(Input), _output, _error)
        {
            Prompt = Typed is { } typed ? _ => new TypedLine(typed) : null,
            Time = _clock,
            ProbeTimeout = TimeSpan.FromMinutes(1),
            Pause = pause =>
            {
                Pass(pause * PauseFactor);
                OnPause();
                return Task.CompletedTask;
            },
        });
    }

    private sealed class Clock : TimeProvider
    {
        public long Ticks { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Ticks;
    }

    private sealed class TypedLine(string typed) : ILineSource
    {
        public Task<byte[]?> ReadAsync(string prompt) => Task.FromResult<byte[]?>(Encoding.UTF8.GetBytes(typed));
    }
}
