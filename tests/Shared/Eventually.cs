using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace KvStore.Tests;

/// <summary>Polls a condition that another thread or process makes true without a signal to wait for.</summary>
internal static class Eventually
{
    /// <summary>Long enough for a busy machine: only a failing test waits this long.</summary>
    private static readonly TimeSpan DefaultPatience = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan LocalInterval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan RemoteInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Waits for a condition that is cheap to check. A timeout quotes the condition's source.</summary>
    public static Task Holds(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string source = "") =>
        AreTrueAsync(() => Task.FromResult(condition()), () => $"Timed out on: {source}", interval: LocalInterval);

    /// <summary>Waits for a condition that needs a request, and returns how long that took.</summary>
    /// <exception cref="TimeoutException">With the message that <paramref name="otherwise"/> returns.</exception>
    public static async Task<TimeSpan> AreTrueAsync(
        Func<Task<bool>> condition, Func<string> otherwise, TimeSpan? patience = null, TimeSpan? interval = null)
    {
        var waited = Stopwatch.StartNew();
        using var timer = new PeriodicTimer(interval ?? RemoteInterval);
        while (!await condition())
        {
            if (waited.Elapsed > (patience ?? DefaultPatience))
                throw new TimeoutException(otherwise());
            await timer.WaitForNextTickAsync();
        }
        return waited.Elapsed;
    }
}
