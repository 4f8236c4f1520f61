using System.Text;
using KvStore.Commands.Execution;
using KvStore.Core.Replication.Sharding;
using KvStore.Protocol.Resp;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Serving.Forwarding.Caller.Splitting;

/// <summary>Sends the parts of a <see cref="Gather"/> to their groups, until all have run or one has failed.</summary>
internal sealed class Scatterer(Groups groups, Targets targets, RequestWriter writer, Retries retries)
{
    private readonly HashSet<ClientRoutes> _blocked = [];

    /// <summary>Tells the sessions that wait for a client which has gone.</summary>
    public void Tick()
    {
        foreach (var client in _blocked)
        {
            if (client.Session.Closing || client.Session.IsGone)
                client.Cancel(client.Session.Closing ? Cancellation.Timeout : Cancellation.Withdrawn);
        }
        _blocked.RemoveWhere(static client => client.IsOver || !client.IsBlocked);
    }

    /// <summary>Takes in the replies that have come, and answers the command or sends the parts that remain.</summary>
    public Verdict Continue(ClientRoutes client, ref CommandContext context)
    {
        var gather = client.Gather!;
        // Until it is suspended again, so that an exception ends it too.
        client.Gather = null;
        var bounced = Collect(client, gather, in context);
        var verdict = Proceed(client, gather, bounced, ref context);
        if (verdict.Kind == VerdictKind.Wait)
            client.Gather = gather;
        if (verdict.Kind == VerdictKind.Refuse && HasWritten(gather, context.Spec))
            return Verdict.Refuse(Errors.AppliedInPart(verdict.Error!));
        return verdict;
    }

    private static bool HasWritten(Gather gather, CommandSpec spec) =>
        gather is { HasRun: true, IsOfConnection: false } && spec.Writes;

    // Empty if the part must be sent again.
    private static ReadOnlyMemory<byte> ReplyOf(SessionHandle handle, CommandSpec spec)
    {
        if (handle.IsRepeated(command: 0))
            return default;
        if (handle.Replies.Count > 0)
            return handle.Replies[0];
        if (handle.Outcome == RunOutcome.Lost && spec.Writes)
            return RemoteReplies.UnknownOutcome(handle);
        return default;
    }

    // An unknown outcome must not hide behind an error which says that nothing was applied.
    private static bool Replaces(ReadOnlyMemory<byte> error, ReadOnlyMemory<byte> earlier, SessionHandle handle)
    {
        if (earlier.IsEmpty || IsUnknown(error))
            return true;
        return handle.Outcome != RunOutcome.Ran && !IsUnknown(earlier);
    }

    // Returns a session that has not run its part, if there is one.
    private static SessionHandle? Collect(ClientRoutes client, Gather gather, ref readonly CommandContext context)
    {
        SessionHandle? bounced = null;
        try
        {
            foreach (var handle in client.Asked)
            {
                var reply = ReplyOf(handle, context.Spec);
                if (reply.IsEmpty)
                {
                    bounced = handle;
                }
                else if (!RespValues.IsError(reply))
                {
                    gather.Take(handle, reply);
                    gather.HasRun = true;
                }
                else if (!TryDoWithout(gather, handle, reply, in context) && Replaces(reply, gather.Error, handle))
                {
                    gather.Error = reply;
                }
            }
        }
        finally
        {
            client.ClearAsked();
        }
        return bounced;
    }

    // Only for a refusal that lasts, such as that of a full disk.
    private static bool TryDoWithout(
        Gather gather, SessionHandle handle, ReadOnlyMemory<byte> error, ref readonly CommandContext context) =>
        !IsUnknown(error) && !error.Span.StartsWith("-TRYAGAIN "u8) && !error.Span.StartsWith("-ERR "u8)
        && gather.TryDoWithout(handle.Link.Group, in context);

    private static bool IsUnknown(ReadOnlyMemory<byte> error) => error.Span.StartsWith("-TIMEOUT"u8);

    private static Verdict Fail(Gather gather, ref CommandContext context)
    {
        if (HasWritten(gather, context.Spec) || ReplyRelay.IsSlotMoving(gather.Error))
            return Verdict.Refuse(Encoding.Latin1.GetString(gather.Error.Span[1..^2]));
        context.Reply.Relay(gather.Error.Span);
        context.Statistics.CountError(context.Reply);
        return Verdict.Answered;
    }

    // A rule on the first argument may allow the whole command, and not a part.
    private static string? DenialOf(List<Part> parts, ref readonly CommandContext context)
    {
        if (context.Session.User.MayDoAll)
            return null;
        foreach (var part in parts)
        {
            if (context.Users.RefusalOf(context.Spec, part.Arguments, context.Session, CommandOrigin.Connection)
                is { } denial)
                return denial;
        }
        return null;
    }

    private Verdict Proceed(ClientRoutes client, Gather gather, SessionHandle? bounced, ref CommandContext context)
    {
        if (!gather.Error.IsEmpty)
            return Fail(gather, ref context);
        if (bounced is not null && retries.AfterBounce(new(bounced), bounced.IsOptional, ref context) is { } verdict)
            return SendUnless(verdict, bounced.Link.Group, client, gather, ref context);
        return Send(client, gather, ref context);
    }

    private Verdict SendUnless(
        Verdict verdict, string group, ClientRoutes client, Gather gather, ref CommandContext context) =>
        verdict.Kind == VerdictKind.Refuse && gather.TryDoWithout(group, in context)
            ? Send(client, gather, ref context)
            : verdict;

    private Verdict Send(ClientRoutes client, Gather gather, ref CommandContext context)
    {
        var parts = gather.Split(groups.Map, in context);
        if (parts.Count == 0)
        {
            gather.Join(ref context);
            if (context.IsSuspended)
                return Verdict.Wait;
            context.Session.Bounces = default;
            context.Executor.NoteRelayed(context.Spec, context.Arguments, context.Session, context.Reply);
            return Verdict.Answered;
        }
        // Nothing is sent unless all parts can be.
        if (context.Server.Closed && parts.Exists(part => part.Group == groups.Name))
            return Verdict.Refuse(Errors.Stopping);
        if (gather.IsResumable && context.Session.Numbering is { IsUnbound: true })
            return Verdict.Refuse(Errors.Unbound);
        if (gather is KeyGather && DenialOf(parts, in context) is { } denial)
            return Verdict.Refuse(denial);
        if (parts.Exists(part => !part.Region.Within(groups.Map.Fenced).IsEmpty))
            return retries.AwaitFence(ref context);
        var (handles, spec) = (new List<SessionHandle>(parts.Count), gather.PartSpec ?? context.Spec);
        foreach (var part in parts)
        {
            var target = gather.AsksLeaderOf(part.Group, in context) && targets.HasLeader(part.Group, Target.Leader)
                ? Target.Leader
                : targets.Of(part.Group, spec, part.Arguments, context.Session);
            if (targets.SessionAt(part.Group, target, client) is not { } handle)
            {
                var verdict = retries.AwaitNode(part.Group, target, ref context);
                return SendUnless(verdict, part.Group, client, gather, ref context);
            }
            handles.Add(handle);
        }

        foreach (var (part, handle) in parts.Zip(handles))
        {
            client.Ask(handle);
            handle.Items.AddRange(part.Keys);
            handle.Region = part.Region;
            var writes = gather.WritesIn(part.Group, in context);
            writer.Begin(handle, in context, gather, writes);
            writer.Add(spec, part.Arguments);
            writer.End();
        }

        if (gather.MayBlock)
            _blocked.Add(client);
        context.Suspend(client);
        return Verdict.Wait;
    }
}
