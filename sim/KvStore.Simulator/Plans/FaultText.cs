using System.Globalization;

namespace KvStore.Simulator.Plans;

/// <summary>A fault in words, for the reader of a plan or a trace.</summary>
internal static class FaultText
{
    /// <summary>Says what is done, to the machines of these indices.</summary>
    public static string Of(Fault fault, int machine, int other)
    {
        var (a, b) = ($"n{machine + 1}", $"n{other + 1}");
        var time = string.Create(CultureInfo.InvariantCulture, $"{fault.Duration.TotalSeconds:0.###} s");
        if (fault.Trigger is var (state, victims, delayMs))
            return $"{delayMs} ms into the next {state}: {fault.Kind} of {victims}, for {time}";
        return fault.Kind switch
        {
            FaultKind.Kill => $"kill {a}, start it after {time}",
            FaultKind.KillInWrite => $"kill {a} in its next write, start it after {time}",
            FaultKind.PowerCut => $"cut the power of {a}, start it after {time}",
            FaultKind.PowerCutOfAll => $"cut the power of all, start them one by one after {time}",
            FaultKind.Pause => $"pause {a} for {time}",
            FaultKind.ClockJump => $"the clock of {a} jumps by {fault.Value / 1000} s for {time}",
            FaultKind.ClockJumpOfAll => $"all clocks jump by {fault.Value / 1000} s for {time}",
            FaultKind.ClockStep =>
                $"set the clock of {a} {(fault.Value < 0 ? "back" : "forward")} by {Math.Abs((long)fault.Value)} ms",
            FaultKind.Isolate => $"isolate {a} for {time}",
            FaultKind.Halves => $"cut the network into {Sides(fault)} for {time}",
            FaultKind.Bridge => $"cut the network into {Sides(fault)}, {a} reaching both, for {time}",
            FaultKind.OneWay => $"nothing of {a} reaches {b} for {time}",
            FaultKind.Reset => $"reset the connections between {a} and {b} for {time}",
            FaultKind.Loss => $"all links lose {fault.Value} % of the messages",
            FaultKind.LoseNode => $"cut off and end the leader or {a}, start it after {time}",
            FaultKind.BounceNode => $"cut off and kill the leader or {a}, start it after {time}",
            FaultKind.FreezeNode => $"freeze the leader or {a} for {time}",
            FaultKind.Clog => $"what {a} sends {b} arrives after {time}",
            FaultKind.DiskFull => $"the disk of {a} is full for {time}",
            FaultKind.DiskStall => $"the disk of {a} answers nothing for {time}",
            FaultKind.SyncFails => $"the next sync of {a} fails",
            FaultKind.BitRot => $"kill {a} and flip a bit on its disk, start it after {time}",
            FaultKind.BitRotUnnoticed => $"flip a bit on the disk of {a}, unnoticed",
            FaultKind.Leave => $"{a} leaves, start it after {time}",
            FaultKind.Join => "a new machine joins",
            FaultKind.Replace => $"kill {a} and empty its disk, start it after {time}",
            FaultKind.Snapshot => $"have {a} take a snapshot",
            FaultKind.Repair => $"have {a} compare its keyspace",
            FaultKind.Forget => $"have {a} forget a replica that is away",
            FaultKind.ChangeVoters => $"have {a} take the vote from {b}, or give it back",
            FaultKind.ReplaceAndStartFirst => $"stop all, start {a} with an empty disk, and the others after {time}",
            FaultKind.JoinTheForgotten =>
                $"isolate and restart {a} for {time}; a new machine joins it, and the others forget it",
            FaultKind.MoveLeader => $"have {a} move the leadership to {b}",
            FaultKind.KillLeader => $"kill the leader, start it after {time}",
            FaultKind.KillWaiter => $"kill the next node with a pop blocked on another, start it after {time}",
            FaultKind.IsolateLeader => $"isolate the leader for {time}",
            FaultKind.WrongMembership => $"misinform {a} about {b} for {time}",
            FaultKind.FailOver => $"{(fault.Value % 2 == 0 ? "kill" : "isolate")} the leader for {time}",
            FaultKind.RollingRestart => $"restart {(fault.Value % 2 == 0 ? "the leader" : a)} cleanly",
            FaultKind.DelayRenewal => $"delay the votes for the next renewal with up to {time} left",
            FaultKind.Resize => $"add or retire nodes until there are {fault.Value}",
            FaultKind.EmptyPair => $"stop n1, start two empty nodes, and n1 after {time}",
            FaultKind.OldCopyAlone => $"grow to three, and run an old copy of n1 alone for {time}",
            FaultKind.OldCopyWithNonVoter => $"grow to three, and run an old copy of n1 with a non-voter for {time}",
            FaultKind.OldCopyWithLaggard => $"grow to three, and run an old copy of n1 with a lagging n3 for {time}",
            FaultKind.Suspend => $"pause {a} and drop what it is sent for {time}",
            FaultKind.PauseLeader => $"{(fault.Value % 2 == 0 ? "pause" : "suspend")} the leader for {time}",
            FaultKind.Mute => $"nothing of {a} reaches anyone for {time}",
            FaultKind.Deafen => $"nothing reaches {a} for {time}",
            FaultKind.OneWayAtLeader => $"{(fault.Value % 2 == 0 ? "mute" : "deafen")} the leader for {time}",
            FaultKind.LateMembership => $"hold back the membership events of {a} for {time}",
            FaultKind.AcceptDamage => $"kill {a} and flip a bit on its disk, start it accepting damage after {time}",
            FaultKind.ShortenLog => $"kill {a} and shorten its log, start it after {time}",
            FaultKind.ShortenLogBesideLaggard =>
                $"let a minority lag, kill all, shorten the log of {a}, start these, and the rest after {time}",
            FaultKind.RotBesideLaggard => $"let a minority lag, damage the folders of {a} and the rest, restart all",
            FaultKind.DamageSector => $"damage a file of {a}",
            FaultKind.RestoreCopy => $"copy the folder of {a}, and restart it from the copy after {time}",
            _ => OfGroups(fault, a, b, time),
        };
    }

    private static string OfGroups(Fault fault, string a, string b, string time) => fault.Kind switch
    {
        FaultKind.Rebalance => $"have {a} start a rebalance",
        FaultKind.Drain => $"have {a} drain the group of {b}",
        FaultKind.CancelRebalance => $"have {a} cancel the rebalance",
        FaultKind.FailInMove => $"{fault.InMove.Kind} at the next phase {fault.InMove.Phase} of a move, for {time}",
        FaultKind.AddGroup => $"a new group joins{(fault.Value % 2 == 0 ? " as spares" : "")}",
        FaultKind.RemoveGroup => $"drain the group of {a}, and stop its nodes",
        FaultKind.ReplaceBySpare => $"lose {a} for good, add a spare, and forget {a} after {time}",
        FaultKind.Pin => $"have {a} pin a prefix to the group of {b}, or unpin it",
        FaultKind.OneWayBetweenGroups => $"nothing of the group of {a} reaches that of {b} for {time}",
        _ => $"{fault.Kind} {a} {b} for {time}, {fault.Value}",
    };

    // A run has at most nine machines.
    private static string Sides(Fault fault)
    {
        var machines = Enumerable.Range(0, 9).ToLookup(i => (fault.Value >> i) & 1, static i => $"n{i + 1}");
        return $"[{string.Join(' ', machines[0])}] and [{string.Join(' ', machines[1])}]";
    }
}
