using System.Globalization;

namespace KvStore.Simulator.Commands;

/// <summary>How far a sweep is: a bar on a terminal, and elsewhere a line from time to time.</summary>
/// <param name="output">Where it is shown.</param>
/// <param name="isTerminal">Whether a line can be written over.</param>
/// <param name="settings">What is run.</param>
internal sealed class SweepProgress(TextWriter output, bool isTerminal, SweepSettings settings)
{
    private const int Width = 30;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan BarInterval = TimeSpan.FromMilliseconds(100);

    private TimeSpan _next = isTerminal ? TimeSpan.Zero : Interval;
    private int _length;

    /// <summary>Shows it, unless that was a moment ago.</summary>
    /// <param name="seeds">How many have been run.</param>
    /// <param name="wall">How long that took.</param>
    /// <param name="found">What is to be said of them.</param>
    public void Show(long seeds, TimeSpan wall, string found)
    {
        if (wall < _next)
            return;
        _next = wall + (isTerminal ? BarInterval : Interval);
        var text = string.Create(
            CultureInfo.InvariantCulture,
            $"{seeds}{(settings.Count is { } count ? $" of {count}" : "")} seeds, {found}");
        if (isTerminal)
            Overwrite($"[{Bar(Share(seeds, wall))}] {text}");
        else
            output.WriteLine(text);
    }

    /// <summary>Clears the bar, for what is to be printed.</summary>
    public void Clear()
    {
        if (_length == 0)
            return;
        Overwrite("");
        output.Write('\r');
    }

    private static string Bar(double share)
    {
        var done = (int)(Math.Clamp(share, 0, 1) * Width);
        return new string('#', done) + new string('.', Width - done);
    }

    // Of that limit which is nearer.
    private double Share(long seeds, TimeSpan wall) => Math.Max(
        settings.Count is { } count ? (double)seeds / count : 0,
        settings.Limit is { } limit ? wall / limit : 0);

    private void Overwrite(string text)
    {
        output.Write('\r' + text.PadRight(_length));
        _length = text.Length;
    }
}
