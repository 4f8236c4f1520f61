namespace KvStore.Scripting.Tests;

/// <summary>
/// A clock that advances one millisecond each time it is read. A script's time limit becomes a number of checks, so
/// where the script stops does not depend on the speed of the machine.
/// </summary>
internal sealed class SteppingTime : TimeProvider
{
    public bool StandsStill { get; set; }

    /// <summary>How often the clock was read while it was running.</summary>
    public long Steps { get; private set; }

    public override long TimestampFrequency => 1000;

    public override long GetTimestamp() => StandsStill ? Steps : ++Steps;
}
