using System.Text;
using KvStore.Core;
using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Forwarding.Links;

namespace KvStore.Commands.Tests.Routing.Scripts;

/// <summary>
/// Runs the commands of a script, and prints the frames of links, mutations and clients' replies. Heartbeats, repeated
/// segments and the positions in the log of consensus are left out.
/// <code>
/// start one-group | two-groups    n1 to n3, or g1-1, g1-2, g2-1 and g2-2; the first of each group leads
/// NODE: COMMAND [; COMMAND]       a pipeline on a new connection
/// pass MS                         delivers messages while time passes
/// mute NODE, crash NODE           loses that node's segments; ends it
/// </code>
/// </summary>
internal sealed class LinkStage : IDisposable
{
    private readonly Dictionary<IncarnationId, string> _names = [];
    private readonly HashSet<(LinkAddress Link, long Number)> _printed = [];
    private readonly List<(string Node, TestClient Client)> _clients = [];
    private TestGroups _groups = null!;
    private StringBuilder _output = null!;
    private string _muted = "";

    public void Run(string[] words, StringBuilder output)
    {
        _output = output;
        switch (words)
        {
            case ["start", var layout]:
                _groups = layout == "one-group" ? TestGroups.OfDefaultGroup("n1", "n2", "n3") : new();
                foreach (var host in _groups.Hosts)
                    _names[host.Replica.Incarnation] = host.Replica.Administration.Settings.Name;
                _groups.Net.Loses = Print;
                break;
            case ["pass", var ms]:
                var endMs = _groups.Net.NowMs + long.Parse(ms, provider: null);
                _groups.RunUntil(() => PrintReplies() && _groups.Net.NowMs >= endMs);
                break;
            case ["mute", var node]:
                _muted = node;
                break;
            case ["crash", var node]:
                _groups.Net.Crash(_groups[node].Replica);
                break;
            default:
                var name = words[0].TrimEnd(':');
                _clients.Add((name, _groups.Connect(name).Begin(string.Join(' ', words[1..]).Split(" ; "))));
                break;
        }
    }

    public void Dispose() => _groups.Dispose();

    private bool PrintReplies()
    {
        foreach (var (node, client) in _clients.Where(static c => !c.Client.IsWaiting))
            _output.Append($"{node} replies: {client.AwaitLines()}\n");
        _clients.RemoveAll(static c => !c.Client.IsWaiting);
        return true;
    }

    // Returns whether the message is lost.
    private bool Print(IncarnationId from, IncarnationId to, PeerMessage message)
    {
        var isLost = message is LinkSegment && _names[from] == _muted;
        var text = message switch
        {
            LinkSegment { Number: > 0 } segment when _printed.Add((segment.Address, segment.Number)) =>
                string.Join(", ", FramesOf(segment)),
            LinkReset => "reset",
            Mutations mutations when from != to && !_names.ContainsKey(mutations.Origin) => "record of its term",
            Mutations mutations when from != to =>
                $"mutations {mutations.First}-{mutations.Last}{Marks(mutations.Dependencies, " after ")}",
            _ => null,
        };
        if (text is not null)
            _output.Append($"{_names[from]} -> {_names[to]}: {text}{(isLost ? " (lost)" : "")}\n");
        return isLost;
    }

    private string Marks(VersionVector vector, string prefix) => string.Concat(vector
        .Where(mark => _names.ContainsKey(mark.Key)).Select(mark => $"{prefix}{_names[mark.Key]}:{mark.Value.Number}"));

    private List<string> FramesOf(LinkSegment segment)
    {
        List<string> frames = [];
        for (var pieces = new ByteReader(segment.Bytes, "segment"); !pieces.IsEmpty;)
        {
            pieces.Flag().ShouldBeTrue("scripts have short frames");
            var from = new ByteReader(pieces.Block(), "frame");
            var (kind, _) = ((FrameKind)from.Byte(), from.Number());
            frames.Add(kind switch
            {
                FrameKind.Run => $"Run {(RequestFlags)from.Byte() & ~RequestFlags.Resp3}",
                FrameKind.Reply => $"Reply {(RunOutcome)from.Byte()}",
                FrameKind.Position => $"Position{Marks(from.Vector(), " ")}{Marks(from.Vector(), " ")}",
                _ => $"{kind}",
            });
        }

        return frames;
    }
}
