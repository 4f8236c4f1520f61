using KvStore.Core.Replication.Messages;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Cluster;

/// <summary>The build on one machine. Both are this code, but the new one offers one more protocol.</summary>
internal sealed class InstalledBuild
{
    public const byte Old = ProtocolVersion.Oldest;

    public const byte New = Old + 1;

    /// <summary>One start in so many uses the old build, if it may.</summary>
    private const int RollbackRarity = 4;

    private bool _needsNew;

    /// <summary>Its newest protocol, unless the plan has terms from the start.</summary>
    public byte Protocol { get; private set; } = Old;

    public byte ProtocolIn(RunPlan plan) => plan.HasTerms ? New : Protocol;

    /// <summary>Chooses the next start's build, as an operator who looks at no other node.</summary>
    public void Choose(Machine machine, bool isOriginal, Random random)
    {
        var last = machine.Process;
        _needsNew |= last?.LastReplica?.Upgrades.Item?.Required == New || last?.Failure is not null;
        var isOld = last is null
            ? isOriginal
            : !_needsNew && machine.Disk is not null && random.Next(RollbackRarity) == 0;
        Protocol = isOld ? Old : New;
    }
}
