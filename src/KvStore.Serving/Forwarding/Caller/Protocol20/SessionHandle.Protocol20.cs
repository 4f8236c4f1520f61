using KvStore.Serving.Forwarding.Links;

namespace KvStore.Serving.Forwarding.Caller;

/// <content>The commands that run again although their leader may have run them.</content>
internal sealed partial class SessionHandle
{
    /// <summary>For each command of a request to a leader: whether it may run again, with or without one.</summary>
    public List<bool> MayRepeat { get; } = [];

    /// <summary>True if all its commands may.</summary>
    public bool IsOptional => MayRepeat.Count > 0 && !MayRepeat.Contains(item: false);

    /// <summary>Whether a command of its ended request is admitted again, although it may have run.</summary>
    /// <param name="command">Its place in the request.</param>
    public bool IsRepeated(int command)
    {
        if (Outcome == RunOutcome.Ran || command >= MayRepeat.Count)
            return false;
        return command >= Answered && MayRepeat[command];
    }
}
