using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;

namespace KvStore.DataTypes.Members;

/// <summary>The cursor of SCAN and its like, as clients send it back.</summary>
internal static class ScanCursor
{
    /// <summary>Reads an argument as a cursor, or answers Redis's error and returns false.</summary>
    public static bool TryRead(ref CommandContext context, int index, out ulong cursor)
    {
        if (CursorTag.TryParse(context[index], out cursor))
            return true;
        context.Reply.Error(Errors.InvalidCursor);
        return false;
    }
}
