using KvStore.Commands.Execution;
using KvStore.Commands.Removals;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Slices;

/// <summary>What the method of a command that may remove many members calls.</summary>
internal static class RemovingCommands
{
    /// <summary>Whether so many members of the command's key must be left to a <see cref="Removal"/>.</summary>
    public static bool RemovesInSlices(this ref CommandContext context, long members) =>
        members > Removal.SliceMembers
        && (context.IsNested ? context.IsForwardedAlone : context.MayRunInSlices)
        && context.Executor.Removals.HasRoomFor(context[context.Spec.Keys.First]);

    /// <summary>Suspends the command, which must write no reply. Its method does not run again.</summary>
    public static void Begin(this ref CommandContext context, Removal removal)
    {
        var arguments = new ArgumentList();
        arguments.Add(context.Arguments);
        // The session of forwarded requests is reused for the next one.
        var session = context.IsForwardedAlone ? context.Session.CopyForLeader() : context.Session;
        var key = context[context.Spec.Keys.First].ToArray();
        removal.Command = new(context.Spec, arguments, session, key, context.Keyspace.NextStamp().Clock);
        context.Executor.Removals.Add(removal);
        (context.Session.Waiting, context.IsSuspended) = (removal, true);
    }
}
