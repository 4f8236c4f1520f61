namespace KvStore.Commands.Execution.Slices;

/// <summary>Begins removals, for the methods of commands that may delete many members.</summary>
internal static class RemovingCommands
{
    /// <summary>Whether so many members of the command's key must be left to a <see cref="Removal"/>.</summary>
    public static bool RemovesInSlices(this ref CommandContext context, long members) =>
        members > context.Facts.MembersTrimmedAtOnce && context.Host.MayBeginRemoval(in context);

    /// <summary>Suspends the command, which must write no reply. Its method does not run again.</summary>
    public static void Begin(this ref CommandContext context, Removal removal) =>
        context.Host.BeginRemoval(ref context, removal);
}
