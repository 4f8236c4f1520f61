using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Protocol.Resp;
using KvStore.Search.Model;
using KvStore.Serving.Forwarding.Caller;
using KvStore.Serving.Forwarding.Caller.Splitting;
using KvStore.Serving.Pipeline;

namespace KvStore.Search.Catalog;

/// <summary>
/// FT.DROPINDEX with DD, on its client's node. Each group runs one <see cref="DropPart"/> after another, until every
/// range was scanned by its owner. The definition goes last, so a command that has failed can be repeated.
/// </summary>
internal sealed class DropGather(IndexCatalog catalog, IndexSchema schema, string definition) : Gather
{
    private const string Changed =
        "ERR the index was changed or dropped meanwhile; some of its documents may have been deleted";

    private readonly Dictionary<string, ulong> _cursors = new(StringComparer.Ordinal);
    private KeyRegion _scanned;
    private SlotMap? _map;
    private bool _isRemoving;
    private bool _isRemoved;

    /// <inheritdoc/>
    public override bool ExpectsRegion => true;

    /// <inheritdoc/>
    public override List<Part> Split(SlotMap map, ref readonly CommandContext context)
    {
        if (_isRemoved || RefusalOf(in context) is not null)
            return [];
        // A group may have gained keys before its cursor. Other pins give regions another meaning.
        if (_map?.Epoch != map.Epoch)
            _cursors.Clear();
        if (_map?.Pins.HasSameKeys(map.Pins) == false)
            _scanned = KeyRegion.None;
        _map = map;
        List<Part> parts = [];
        foreach (var group in map.Groups)
        {
            var left = group.Owned.Within(map.Pins.RegionOf(0)).Without(_scanned).Ranges;
            if (left.IsEmpty)
                continue;
            var cursor = _cursors.GetValueOrDefault(group.Name, ulong.TrailingZeroCount(left.Bits));
            parts.Add(new(group.Name, DropPart.Of(in context, definition, cursor), group.Owned, []));
        }
        _isRemoving = parts.Count == 0;
        return _isRemoving ? [RemovalOf(in context)] : parts;
    }

    /// <inheritdoc/>
    public override void Take(SessionHandle handle, ReadOnlyMemory<byte> reply)
    {
        _isRemoved = _isRemoving;
        if (_isRemoved)
            return;
        var cursor = _cursors[handle.Link.Group] = (ulong)RespValues.NumberOf(reply);
        var passed = cursor == 0 ? RangeSet.All : new((1UL << CursorTag.RangeOf(cursor)) - 1);
        _scanned = _scanned.With(handle.Region.InRanges(passed));
        // It may outlast any number of moves, as long as it makes progress.
        handle.Client.Session.Bounces = default;
    }

    /// <inheritdoc/>
    public override void Join(ref CommandContext context)
    {
        if (_isRemoved)
        {
            context.Reply.Ok();
            return;
        }
        context.Reply.Error(RefusalOf(in context)!);
        context.Statistics.CountError(context.Reply);
    }

    // The same command in the form that keeps the documents, so that the user's permissions cover it.
    private Part RemovalOf(ref readonly CommandContext context)
    {
        var call = new ArgumentList();
        call.Add(context[0]);
        call.Add(Encoding.Latin1.GetBytes(schema.Name));
        if (context.Spec.Name == "ft.drop")
            call.Add("KEEPDOCS"u8);
        return new(context.Placement.Scopes.OfCatalog().Owner!, call.Take(0, call.Count), KeyRegion.None, []);
    }

    private string? RefusalOf(ref readonly CommandContext context) =>
        (context.Server.Loading ? Errors.Loading : context.Server.WriteRefusal) is { } refusal
            ? Errors.AppliedInPart(refusal)
            : catalog.Has(schema) ? null : Changed;
}
