using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Flow;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Forwarding.Caller;
using KvStore.Serving.Forwarding.Caller.Splitting;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Watching;

/// <summary>
/// KVWATCH in a cluster with groups. A round takes a page from each group, and then asks the owners about the keys
/// that a group has logged but does not serve.
/// </summary>
internal sealed class WatchGather(WatchRequest request) : Gather, IContinuation
{
    /// <summary>The pause between rounds without changes. A part that blocked would hold up the others.</summary>
    private const long PollMs = 50;

    private readonly HashSet<string> _answered = new(StringComparer.Ordinal);

    // At most a page for each group. A key is null once its owner has answered.
    private readonly List<byte[]?> _elsewhere = [];
    private bool _isAtEnd = true;
    private bool _hasLostGroup;
    private long _nextRoundMs;

    /// <inheritdoc/>
    public override bool ExpectsRegion => true;

    /// <inheritdoc/>
    public bool IsOver => request.AgeMs >= _nextRoundMs || !request.MayBlock;

    /// <inheritdoc/>
    public bool TryEnd(bool withError) => request.TryEnd(withError);

    /// <inheritdoc/>
    public Wait NextChange(Signals signals) => signals.Replica.Next;

    /// <inheritdoc/>
    public override List<Part> Split(SlotMap map, ref readonly CommandContext context)
    {
        var (nodes, database) = (context.Replica.Groups.Nodes, context.Session.Database);
        _hasLostGroup = request.Cursors.Keys.Any(g => map[g].Owned.IsEmpty && nodes.All(node => node.Group != g));
        if (_hasLostGroup)
            return [];
        var unread = map.Groups.Where(static g => !g.Owned.IsEmpty).Select(static g => g.Name)
            .Concat(request.Cursors.Keys).Except(_answered, StringComparer.Ordinal).ToList();
        if (unread.Count > 0)
            return unread.ConvertAll(group => PartOf(map[group], []));
        return
        [
            .. Enumerable.Range(0, _elsewhere.Count).Where(i => _elsewhere[i] is not null)
                .GroupBy(i => map.OwnerOf(map.Pins.PlaceOf(new StorageKey(database, _elsewhere[i]).ToArray())))
                .Select(keys => PartOf(keys.Key, [.. keys])),
        ];
    }

    /// <inheritdoc/>
    public override void Take(SessionHandle handle, ReadOnlyMemory<byte> reply)
    {
        var (group, page) = (handle.Link.Group, WatchPage.Read(RespValues.ElementsOf(reply)[..^2]));
        _answered.Add(group);
        _isAtEnd &= page.IsAtEnd;
        if (page.IsDrained)
            request.Cursors.Remove(group);
        else
            request.Cursors[group] = page.Cursor;
        foreach (var asked in handle.Items)
            _elsewhere[asked] = null;
        foreach (var change in page.Events)
        {
            if (change.State == KeyState.Elsewhere)
                _elsewhere.Add(change.Key);
            else
                request.Events.Add(change);
        }
    }

    /// <inheritdoc/>
    public override void Join(ref CommandContext context)
    {
        if (_hasLostGroup)
        {
            context.Reply.Error(WatchRequest.NoHistory);
        }
        else if (request.Events.Count > 0 || request.IsDue(_isAtEnd))
        {
            request.Answer(ref context, _isAtEnd);
        }
        else
        {
            (_nextRoundMs, _isAtEnd) = (request.AgeMs + (_isAtEnd ? PollMs : 0), true);
            _answered.Clear();
            _elsewhere.Clear();
            context.Session.Bounces = default;
            context.Suspend(this);
        }
    }

    private Part PartOf(GroupSlots group, List<int> keys)
    {
        var arguments = new ArgumentList();
        arguments.Add("KVWATCH"u8);
        arguments.Add(request.Prefix);
        arguments.Add(Encoding.Latin1.GetBytes(request.Cursors.TryGetValue(group.Name, out var cursor)
            ? $"{group.Name}.{cursor}"
            : request.Lists ? "0" : "$"));
        arguments.Add("PART"u8);
        foreach (var key in keys)
            arguments.Add(_elsewhere[key]);
        return new(group.Name, arguments.Take(0, arguments.Count), group.Owned, keys);
    }
}
