using KvStore.Core.Replication.Watching;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Export.Follow;

/// <summary>
/// A cursor of the watch, as a place in each group's log. A reply does not say whether more events follow, so this is
/// how the export knows that it has caught up.
/// </summary>
internal sealed class SourcePosition
{
    private readonly Dictionary<string, WatchCursor> _groups;

    public SourcePosition(string cursor) => _groups = cursor.Split('.').Chunk(2).ToDictionary(
        static part => part[0],
        static part => WatchCursor.Parse(part[^1])
            ?? throw new FailedException("the source's cursor is of another release; use the kv of that release"),
        StringComparer.Ordinal);

    /// <summary>Each group's name, and the identity of its data, which no other cluster has.</summary>
    public IEnumerable<string> Generations =>
        _groups.Select(static part => $"{part.Key}:{part.Value.Seen.Generation:x}");

    /// <summary>Whether it has groups of these earlier generations, and none has started again.</summary>
    public bool Continues(string[] earlier)
    {
        var kept = Array.FindAll(earlier, generation => _groups.ContainsKey(generation.Split(':')[0]));
        return kept.Length > 0 && !kept.Except(Generations, StringComparer.Ordinal).Any();
    }

    /// <summary>Whether every key that existed or changed up to <paramref name="end"/> has been reported.</summary>
    public bool HasReached(SourcePosition end) => end._groups.All(goal =>
        _groups.GetValueOrDefault(goal.Key) is { Listing: null, Sought.Count: 0 } own
        && own.Node == goal.Value.Node && own.Next >= goal.Value.Next);
}
