using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.Simulator.Ledgers;

/// <summary>All commits of a run. Each database has a root, and a number that is decided twice is a branch.</summary>
internal sealed class CommitTree
{
    private readonly Dictionary<(IncarnationId Origin, long Number), List<Commit>> _byNumber = [];
    private readonly Dictionary<VersionStamp, Commit> _byVersion = [];

    /// <summary>Appends a commit to its branch.</summary>
    /// <param name="written">The new commit.</param>
    /// <param name="known">Any earlier commit of its leader, which identifies the branch.</param>
    public void Add(Written written, Commit? known)
    {
        var parents = At(written.Origin, written.Number - 1);
        var commit = new Commit(written, parents.FindLast(parent => parent.Follows(known)) ?? parents.LastOrDefault());
        _byNumber[(written.Origin, written.Number)] = [.. At(written.Origin, written.Number), commit];
        _byVersion[written.Version] = commit;
    }

    /// <summary>The last commit of a position; null if it has none.</summary>
    public Commit? Find(IncarnationId origin, OriginMark mark) =>
        At(origin, mark.Number).MinBy(commit => Int128.Abs((Int128)commit.Written.WrittenClock - mark.Clock));

    public Commit? Find(VersionStamp version) => _byVersion.GetValueOrDefault(version);

    /// <summary>The mutations of a message that are committed.</summary>
    public List<Commit> In(Mutations? message)
    {
        var commits = new List<Commit>();
        if (message is null || At(message.Origin, message.First).Count == 0)
            return commits;
        var number = message.First;
        for (var records = new SingleRecords(message.Records.Span, message.Origin); records.MoveNext();)
        {
            var version = records.Current.Version;
            if (records.Index == 0 && At(message.Origin, number++).Find(c => c.Written.Version == version) is { } found)
                commits.Add(found);
        }
        return commits;
    }

    private List<Commit> At(IncarnationId origin, long number) => _byNumber.GetValueOrDefault((origin, number)) ?? [];
}
