using KvStore.Commands.Execution;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>The commands of a pipeline for one group.</summary>
internal sealed class PipelineShare
{
    // Its writes, including those that wait for their turn.
    private CommandSpec? _firstWrite;
    private bool _hasOtherWrites;

    public string Group { get; private set; } = "";

    /// <summary>The places in the batch of the commands that may be sent now.</summary>
    public List<int> Items { get; } = [];

    /// <summary>How many of them there are, up to the last that needs the leader.</summary>
    public int ForLeader { get; private set; }

    /// <summary>Where they go.</summary>
    public Target Target { get; private set; }

    /// <summary>True once a command must wait for its turn, and so must all later ones.</summary>
    public bool IsClosed { get; set; }

    public void Begin(string group)
    {
        (Group, ForLeader, IsClosed, _firstWrite, _hasOtherWrites) = (group, 0, false, null, false);
        Target = Target.Replica;
        Items.Clear();
    }

    /// <summary>Adds a command, or a transaction from MULTI to EXEC.</summary>
    public void Add(int first, int last, CommandSpec spec, Target target)
    {
        if (spec.MayWrite)
        {
            _firstWrite ??= spec;
            _hasOtherWrites |= !ReferenceEquals(_firstWrite, spec);
        }
        if (IsClosed)
            return;
        for (var at = first; at <= last; at++)
            Items.Add(at);
        if (target != Target.Replica)
            (ForLeader, Target) = (Items.Count, target);
    }

    public bool HasWritesBesides(CommandSpec spec)
    {
        if (_firstWrite is null)
            return false;
        return _hasOtherWrites || !ReferenceEquals(_firstWrite, spec);
    }
}
