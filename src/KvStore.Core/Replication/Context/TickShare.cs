namespace KvStore.Core.Replication.Context;

/// <summary>Some of the equal slices into which the background walks of one tick are cut.</summary>
/// <param name="Slices">From 0 to <see cref="SlicesPerTick"/>.</param>
internal readonly record struct TickShare(int Slices)
{
    /// <summary>A slice of all walks then takes about 0.2 ms.</summary>
    public const int SlicesPerTick = 20;

    /// <summary>This share of a tick's budget.</summary>
    public int Of(int perTick) => perTick / SlicesPerTick * Slices;
}
