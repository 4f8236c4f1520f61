using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Forwarding.Caller.Splitting;

/// <summary>The share of one group in a command.</summary>
/// <param name="Group">The group.</param>
/// <param name="Arguments">The command that it runs.</param>
/// <param name="Region">The keys that it may use.</param>
/// <param name="Keys">The positions of its keys in the whole command, if it has any.</param>
internal sealed record Part(string Group, RequestArguments Arguments, KeyRegion Region, List<int> Keys);

/// <summary>A command that is split among groups, with the replies to its parts so far.</summary>
internal abstract class Gather
{
    /// <summary>The first error of a part, which becomes the reply; empty for none.</summary>
    public ReadOnlyMemory<byte> Error { get; set; }

    /// <summary>True once a part has run without an error.</summary>
    public bool HasRun { get; set; }

    /// <summary>The command of its parts, if that is not the client's.</summary>
    public CommandSpec? PartSpec { get; init; }

    /// <summary>True if it may wait for as long as its client has asked.</summary>
    public virtual bool MayBlock => false;

    /// <summary>True if a group must serve exactly the region of its part.</summary>
    public virtual bool ExpectsRegion => false;

    /// <summary>True if its parts write no keys, although they leave mutations.</summary>
    public virtual bool IsOfConnection => false;

    /// <summary>True if a resumed session goes on with the parts that remain (<see cref="KeptParts"/>).</summary>
    public virtual bool IsResumable => false;

    /// <summary>The parts that remain to be run under a map; none once the command is complete.</summary>
    public abstract List<Part> Split(SlotMap map, ref readonly CommandContext context);

    /// <summary>Whether its part for a group goes to the leader if there is one, whatever its level.</summary>
    public virtual bool AsksLeaderOf(string group, ref readonly CommandContext context) => false;

    /// <summary>The connection's writes in a group, if its part needs to know them.</summary>
    public virtual VersionVector? WritesIn(string group, ref readonly CommandContext context) => null;

    /// <summary>Leaves out a group that does not answer; false if the command must fail.</summary>
    public virtual bool TryDoWithout(string group, ref readonly CommandContext context) => false;

    /// <summary>Takes in the reply to a part, which is not an error.</summary>
    public abstract void Take(SessionHandle handle, ReadOnlyMemory<byte> reply);

    /// <summary>Writes the reply to the whole command, or suspends it to be called again.</summary>
    public abstract void Join(ref CommandContext context);
}

/// <summary>Suspends a command to have it go on as a <see cref="Gather"/>. Its method does not run again.</summary>
internal sealed class GatherStart(Gather gather) : SlicedWork
{
    public Gather Gather => gather;

    /// <inheritdoc/>
    public override bool IsBlocked => false;
}
