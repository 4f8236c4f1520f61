using KvStore.Backup;
using KvStore.Backup.Undo;
using KvStore.Cli.Arguments;
using KvStore.Cli.Printing;

namespace KvStore.Cli.Backup;

/// <summary>Prints the preview or the result of <c>kv restore --until</c>.</summary>
internal sealed class UndoReport(CommandLine line, Terminal terminal, string moment, UndoMode mode)
{
    public string Choice(KeyDifference keys) =>
        $"{Keys(keys.Changed.Count)} changed after {moment}. --missing keeps changed keys and brings back only deleted "
        + "ones, --merge also overwrites changed keys, and --replace also deletes new ones";

    public void PrintFile(RestorePlan backup) => terminal.WriteLine(line.Json
        ? $$"""{"moment":"{{moment}}","keys":{{backup.Keys}}}"""
        : $"{Keys(backup.Keys)} as of {moment}: {backup.File.FileName}");

    public void PrintPreview(UndoPlan plan, bool needsMode)
    {
        if (line.Json)
        {
            terminal.WriteLine(Json(plan));
            return;
        }
        var keys = plan.Keys;
        terminal.WriteLine($"Dry run. Since {moment}:");
        Print(keys.Missing, "deleted", "restored");
        Print(keys.Changed, "changed", mode >= UndoMode.Merge ? "overwritten" : "kept");
        Print(keys.Created, "created", mode == UndoMode.Replace ? "deleted" : "kept");
        terminal.WriteLine($"{Keys(keys.Unchanged)} unchanged, {keys.Expired} expired");
        if (plan.Libraries.Count + plan.Indexes.Count is > 0 and var count)
            terminal.WriteLine($"libraries, indexes and aliases that were deleted or changed: {count}");
        if (needsMode)
            terminal.WriteError($"kv: the restore will need a mode: {Choice(keys)}");
    }

    public void PrintResult(UndoPlan plan)
    {
        var keys = plan.Keys;
        var kept = keys.Missing.Count + keys.Changed.Count + keys.Created.Count - keys.Restored - keys.Deleted;
        terminal.WriteLine(line.Json ? Json(plan) : $"{Keys(plan.Restored)} restored to {moment}"
            + And(plan.Deleted, "deleted") + And(kept, "newer kept")
            + And(plan.Skipped.Count, "skipped (written during the restore)") + And(keys.Unchanged, "unchanged")
            + And(keys.Expired, "had expired"));
        if (mode != UndoMode.Missing)
            WarnOfSkipped(terminal, plan.Skipped, mayOverwrite: true);
    }

    /// <summary>Names the keys that the operator has asked for, but that clients have written first.</summary>
    public static void WarnOfSkipped(Terminal terminal, KeyTally keys, bool mayOverwrite)
    {
        if (keys.Count == 0)
            return;
        terminal.WriteError($"kv: warning: {Keys(keys.Count)} that clients wrote during the restore stayed as written: "
            + string.Join(", ", keys.Examples) + (keys.Count > keys.Examples.Count ? ", …" : "")
            + (mayOverwrite ? "; --overwrite takes them too" : ""));
    }

    private static string Keys(long count) => $"{count} {(count == 1 ? "key" : "keys")}";

    private static string And(long count, string what) => count > 0 ? $", {count} {what}" : "";

    private string Json(UndoPlan plan) =>
        $$"""{"moment":"{{moment}}","restored":{{plan.Restored}},"deleted":{{plan.Deleted}},"""
        + $"\"missing\":{plan.Keys.Missing.Count},\"changed\":{plan.Keys.Changed.Count},"
        + $"\"created\":{plan.Keys.Created.Count},\"unchanged\":{plan.Keys.Unchanged},"
        + $"\"expired\":{plan.Keys.Expired},\"definitions\":{plan.Libraries.Count + plan.Indexes.Count},"
        + $"\"skipped\":{plan.Skipped.Count}}}";

    private void Print(KeyTally keys, string change, string fate)
    {
        terminal.WriteLine($"{Keys(keys.Count)} {change}{(keys.Count > 0 ? $": would be {fate}" : "")}");
        foreach (var name in keys.Examples)
            terminal.WriteLine($"  {name}");
        if (keys.Count > keys.Examples.Count)
            terminal.WriteLine($"  and {keys.Count - keys.Examples.Count} more");
    }
}
