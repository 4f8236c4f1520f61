using System.Text.RegularExpressions;
using KvStore.Core.Replication.Writes;

namespace KvStore.Commands.Values.Json;

/// <summary>
/// Bounds the time and memory of one JSON command. A bound on documents is not enough, because each segment of a path
/// can multiply its matches.
/// </summary>
internal sealed class JsonBudget(TimeProvider? time = null, MemoryAccount? account = null)
{
    /// <summary>A step creates or visits a value. This is enough for <c>$..name</c> on a million values.</summary>
    public const int MaxSteps = 4_000_000;

    private const int BytesPerStep = 32;

    /// <summary>The limits are checked only this often.</summary>
    private const int StepsPerCheck = 16_384;

    /// <summary>Compiling a pattern cannot be interrupted.</summary>
    private const int MaxPatternLength = 1024;

    /// <summary>The work of regular expressions cannot be counted, so it is timed.</summary>
    private static readonly TimeSpan MaxPatternTime = TimeSpan.FromSeconds(1);

    private TimeSpan _patternTime;
    private long _checkedSteps = StepsPerCheck;

    public long Steps { get; private set; }

    public void Spend(long steps = 1)
    {
        if ((Steps += steps) > _checkedSteps)
            Check();
    }

    public void SpendBytes(long bytes) => Spend(1 + (bytes / BytesPerStep));

    /// <summary>Searches a text in linear time. An invalid pattern matches nothing, as in RedisJSON.</summary>
    public bool IsMatch(string text, string pattern)
    {
        if (pattern.Length > MaxPatternLength)
            throw JsonRefusedException.Limit($"a regular expression is longer than {MaxPatternLength} characters");
        if (_patternTime > MaxPatternTime)
            throw TooSlow();
        var start = time?.GetTimestamp() ?? 0;
        try
        {
            return Regex.IsMatch(
                text, pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant, MaxPatternTime);
        }
        catch (ArgumentException)
        {
            return false;
        }
        catch (NotSupportedException)
        {
            throw JsonRefusedException.Limit(
                "a regular expression is too complex; avoid lookarounds, backreferences and large counts");
        }
        catch (RegexMatchTimeoutException)
        {
            throw TooSlow();
        }
        finally
        {
            _patternTime += time?.GetElapsedTime(start) ?? TimeSpan.Zero;
        }
    }

    // A value takes about 100 bytes, and some steps to create and to visit.
    private void Check()
    {
        if (Steps > MaxSteps)
            throw JsonRefusedException.Limit($"the command needs more than {MaxSteps} steps; use a narrower path");
        account?.Charge(Steps * BytesPerStep);
        _checkedSteps = Math.Min(Steps + StepsPerCheck, MaxSteps);
    }

    private static JsonRefusedException TooSlow() =>
        JsonRefusedException.Limit("the regular expressions take too long; use a narrower path");
}

/// <summary>Ends a JSON command before it has written anything. The message is the reply.</summary>
internal sealed class JsonRefusedException(string message) : Exception(message)
{
    /// <summary>Whether the cause is a limit that RedisJSON does not have.</summary>
    public bool IsLimit { get; private init; }

    public static JsonRefusedException Limit(string text) => new("ERR " + text) { IsLimit = true };
}
