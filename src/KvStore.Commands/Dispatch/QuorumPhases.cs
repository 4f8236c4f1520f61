using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Facets;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Dispatch;

/// <summary>
/// The two phases around a command at level quorum, all or linearizable. Used on the store's turn.
/// <list type="number">
/// <item><see cref="Read"/> suspends the command until enough voters have reported their versions of its keys and this
/// node has merged them. At linearizable the voters also promise the keys to this node's ballot.</item>
/// <item>The command runs on the local keyspace, as at level one.</item>
/// <item><see cref="Write"/> asks the voters to store what it read and wrote, and its reply waits for them.</item>
/// </list>
/// Consecutive commands of a pipeline at one level share both phases.
/// </summary>
internal sealed class QuorumPhases(Quorum voters, CallStatistics statistics, TimeProvider time)
{
    /// <summary>Starts or continues the read phase of the batch's current command.</summary>
    public Verdict Read(CommandBatch batch, ref CommandContext context)
    {
        var (spec, session) = (context.Spec, context.Session);
        var level = CommandLevels.Of(spec, context.Arguments, session.Levels);
        var state = session.Quorum ??= new QuorumState();
        if (session.Waiting is ReadPhase resumed)
            state.Read = resumed;
        var verdict = level == ConsistencyLevel.Linearizable
            ? ReadWithBallot(batch, ref context, state)
            : ReadVersions(batch, ref context, state, level);
        if (verdict.Kind == VerdictKind.Wait)
            context.Suspend(state.Read!);
        return verdict.Kind == VerdictKind.Run
            && context.Admission.RefusalByLevel(spec, context.Arguments, session) is { } refusal
            ? Verdict.Refuse(refusal)
            : verdict;
    }

    /// <summary>Starts the write phase of the commands that have run; null if their replies need not wait.</summary>
    public WritePhase? Write(QuorumState state)
    {
        if (state.TakeUnconfirmed() is not var (read, first, count, commands, hasWritten))
            return null;
        var isBallot = read.Contention is not null;
        var round = isBallot
            ? voters.JoinBallotHold(read.Round, first, count)
            : voters.JoinHold(read.Round, read.FirstKeys[0], read.KeyCount, read.Level, hasWritten);
        if (round is not null)
            return new WritePhase(round, isBallot ? ConsistencyLevel.Quorum : read.Level, () => Count(read, commands));
        Count(read, commands);
        return null;
    }

    private Verdict ReadVersions(
        CommandBatch batch, ref readonly CommandContext context, QuorumState state, ConsistencyLevel level)
    {
        var request = batch.Next - 1;
        var read = state.PhaseOf(request, level)
            ?? (state.Read = Start(batch, in context, voters.JoinRead(), level, null, time.GetTimestamp()));
        if (!read.IsOver)
            return Verdict.Wait;
        if (read.Round.Failure is { } failure)
            return Verdict.Refuse(failure);
        context.Counters.AtQuorum++;
        state.NoteRun(request, context.Spec.Writes);
        return Verdict.Run;
    }

    private Verdict ReadWithBallot(CommandBatch batch, ref readonly CommandContext context, QuorumState state)
    {
        var spec = context.Spec;
        var enclosed = spec.FindsKey?.Invoke(in context) ?? new EnclosedKey(null, spec.Writes, Refusal: null);
        if (enclosed.Refusal is { } unsupported)
            return Verdict.Refuse(unsupported, spec.Role);
        if (spec.FindsKey is not null && enclosed.Key is null)
            return Verdict.Run;
        // EXEC passes the LOADING check, so check again here.
        if (context.Server.Loading)
            return Verdict.Refuse(Errors.Loading, spec.Role);
        var request = batch.Next - 1;
        var previous = state.PhaseOf(request, ConsistencyLevel.Linearizable);
        var contention = previous?.Contention ?? new Contention();
        if (previous is not null)
        {
            if (!previous.IsOver)
                return Verdict.Wait;
            var (first, count) = previous.KeysOf(request);
            if (voters.Admit(previous.Round, first, count, spec.DeletesKeys))
            {
                contention.End();
                context.Counters.Linearizable++;
                state.NoteRun(request, enclosed.Writes);
                return Verdict.Run;
            }
        }
        contention.AsksForPromise |= enclosed.Writes;
        if (previous is not null)
            voters.GiveUp(previous.Round, contention);
        // A read that met a write in flight writes its result back, so it needs what a write needs.
        if (contention.AsksForPromise && RefusalOfWrite(in context, enclosed.Writes) is { } refusal)
            return Verdict.Refuse(refusal, spec.Role);
        if (voters.JoinBallot(contention) is not { } round)
            return Verdict.Refuse(Errors.NoQuorum(state.Read?.Round.DescribeRefusal()), spec.Role);
        var startedAt = previous?.StartedAt ?? time.GetTimestamp();
        state.Read = Start(
            batch, in context, round, ConsistencyLevel.Linearizable, contention, startedAt, enclosed.Key);
        return Verdict.Wait;
    }

    private static string? RefusalOfWrite(ref readonly CommandContext context, bool hasRoom) =>
        context.Server.WriteRefusal ?? (hasRoom || context.Keyspace.MakeRoom() ? null : Errors.OutOfMemory);

    // Adds the keys of the current command to a round, and those of the following commands that can share it.
    private static ReadPhase Start(
        CommandBatch batch,
        ref readonly CommandContext context,
        QuorumRound round,
        ConsistencyLevel level,
        Contention? contention,
        long startedAt,
        byte[]? enclosedKey = null)
    {
        var from = batch.Next - 1;
        List<int> firstKeys = [round.Count];
        if (enclosedKey is not null)
            round.Add(enclosedKey);
        else
            AddKeys(round, context.Spec, context.Arguments, context.Session.Database);
        firstKeys.Add(round.Count);
        for (var at = from + 1; enclosedKey is null && at < batch.Count && !round.IsFull; at++)
        {
            ref readonly var request = ref batch[at];
            // Any other command, such as SELECT, may change the meaning of those after it.
            if (request.Command is not CommandSpec spec || !spec.Has(CommandFlags.Write | CommandFlags.ReadOnly))
                break;
            var arguments = batch.ArgumentsOf(in request);
            if (context.Replica.Groups.IsRouting
                && !(spec.Accepts(arguments.Count)
                    && context.Placement.RunsHere(spec, arguments, context.Session)))
                break;
            var next = CommandLevels.Of(spec, arguments, context.Session.Levels);
            if (next == level && MayJoin(spec, arguments, in context, level, contention))
                AddKeys(round, spec, arguments, context.Session.Database);
            else if (next != ConsistencyLevel.One || contention is not null)
                break;
            firstKeys.Add(round.Count);
        }
        round.Raise(level);
        return new ReadPhase(round, level, from, firstKeys, startedAt, contention);
    }

    // A command that will be refused must not take promises from other nodes.
    private static bool MayJoin(
        CommandSpec spec,
        RequestArguments arguments,
        ref readonly CommandContext context,
        ConsistencyLevel level,
        Contention? contention)
    {
        var user = context.Session.User;
        return spec.FindsKey is null
            && CommandLevels.RefusalAt(level, spec, arguments) is null
            && !(spec.Writes && contention is { AsksForPromise: false })
            && (user.MayDoAll || context.Users.FindRefusal(spec, arguments, user) is null);
    }

    private static void AddKeys(QuorumRound round, CommandSpec spec, RequestArguments arguments, int database)
    {
        var members = spec.MembersIn(arguments);
        for (var i = 1; i < arguments.Count; i++)
        {
            if (spec.Keys.Contains(i, arguments.Count))
                round.Add(new StorageKey(database, arguments[i]).ToArray());
            else if (members.Contains(i, arguments.Count))
                round.Add(new StorageKey(database, arguments[1], spec.Members.Collection, arguments[i]).ToArray());
        }
    }

    private void Count(ReadPhase read, int commands) => statistics.CountAtLevel(read.Level, read.StartedAt, commands);
}
