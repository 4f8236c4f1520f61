using KvStore.Crossing.Tests.Plans;

namespace KvStore.Crossing.Tests.Sites;

/// <summary>
/// The machines of a run, numbered from 0, with hard limits of memory and disk. Whenever it waits, a site throws a
/// <see cref="Judging.ViolationException"/> if a node has exceeded its memory or ended by itself.
/// </summary>
internal interface ISite : IDisposable
{
    static ISite Of(Plan plan) => plan.Scale.IsReal ? new ProcessSite(plan) : new SimulatedSite(plan);

    /// <summary>The last lines that the running nodes have logged; empty where a seed repeats a run exactly.</summary>
    string Logs => "";

    /// <summary>The time since the site was made.</summary>
    TimeSpan Elapsed { get; }

    void Start(int node, IReadOnlyDictionary<string, string> settings);

    /// <summary>kill -9.</summary>
    void Kill(int node);

    /// <summary>Gives a stopped node an empty disk.</summary>
    void Wipe(int node);

    /// <summary>Grows another program's file on a node's disk, until at most so many bytes are free.</summary>
    /// <returns>The size of the file.</returns>
    long FillDisk(int node, long freeBytes);

    /// <summary>Removes that file.</summary>
    void ClearDisk(int node);

    /// <summary>Cuts a node off from the other nodes, or ends that. Clients still reach it.</summary>
    void SetCutOff(int node, bool isCutOff);

    /// <summary>Flips a bit of stored data.</summary>
    void FlipBit(int node, Random random);

    Caller Connect(int node);

    /// <summary>Waits until nothing is missing.</summary>
    /// <param name="missing">Describes what is; null once nothing is.</param>
    void Await(Func<string?> missing);

    /// <summary>Lets a fault last.</summary>
    void Hold(TimeSpan time)
    {
        var end = Elapsed + time;
        Await(() => Elapsed < end ? "the time does not pass" : null);
    }
}
