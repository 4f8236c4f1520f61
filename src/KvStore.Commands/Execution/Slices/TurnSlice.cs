namespace KvStore.Commands.Execution.Slices;

/// <summary>The time that a long command may take of the store before others have their turn.</summary>
internal struct TurnSlice
{
    // What others wait for it is about this; a round of theirs takes a fraction of it.
    private static readonly TimeSpan Longest = TimeSpan.FromMilliseconds(1);

    // Where time stands still during a turn, as in the simulator, a slice ends by itself as well.
    private const int MostSteps = 1024;

    private readonly TimeProvider _time;
    private readonly bool _isEndless;

    // A timestamp; 0 before the first step: most commands have no other, and need no clock.
    private long _began;
    private int _steps;

    /// <summary>Begins a slice. One within another command or a draft does not end: those can't wait.</summary>
    public TurnSlice(ref readonly CommandContext context)
    {
        _time = context.Time;
        _isEndless = context.IsNested || !context.MayRunInSlices;
    }

    /// <summary>Begins a slice of a removal.</summary>
    public TurnSlice(TimeProvider time) => _time = time;

    /// <summary>What it has taken, in timestamps.</summary>
    public readonly long Taken => _time.GetTimestamp() - _began;

    /// <summary>Whether the command is to let others have their turn; asked behind each of its steps.</summary>
    public bool IsOver()
    {
        if (_isEndless)
            return false;
        if (_began == 0)
            _began = _time.GetTimestamp();
        return ++_steps >= MostSteps || _time.GetElapsedTime(_began) >= Longest;
    }
}
