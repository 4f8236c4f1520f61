using KvStore.Core.Replication.Messages;

namespace KvStore.Simulator.Cluster;

/// <summary>The build on one machine. The old one is this code, limited to the previous protocol.</summary>
internal sealed class InstalledBuild
{
    public const byte New = ProtocolVersion.Newest;

    public const byte Old = New - 1;

    /// <summary>One start in so many uses the old build, if it may.</summary>
    private const int RollbackRarity = 4;

    private bool _needsNew;

    /// <summary>Its newest protocol.</summary>
    public byte Protocol { get; private set; } = New;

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
