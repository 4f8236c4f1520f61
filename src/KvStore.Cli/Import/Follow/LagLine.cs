using KvStore.Cli.Printing;

namespace KvStore.Cli.Import.Follow;

/// <summary>Shows how far the target is behind: in place on a terminal, and otherwise as lines for a log.</summary>
internal sealed class LagLine(Terminal terminal, Progress progress)
{
    private const long IntervalMs = 1000;
    private const int SamplesPerLine = 5;

    private long _nextMs;
    private long _samples;

    /// <summary>Whether it is time for the next sample.</summary>
    public bool IsDue => Environment.TickCount64 >= _nextMs;

    public bool IsCaughtUp { get; private set; }

    public void Show(string lag, bool isCaughtUp)
    {
        var text = $"{lag}; {(isCaughtUp ? "caught up: to switch, stop the writers and run --finish" : "catching up")}";
        if (terminal.IsInteractive)
            progress.Show(text);
        else if (_samples++ % SamplesPerLine == 0 || isCaughtUp != IsCaughtUp)
            terminal.WriteLine(text);
        (_nextMs, IsCaughtUp) = (Environment.TickCount64 + IntervalMs, isCaughtUp);
    }
}
