using KvStore.Commands.Execution;
using KvStore.Serving.Forwarding.Caller.Splitting;
using KvStore.Serving.Forwarding.Links;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>
/// Precedes a request of a resumable session. Such a request is never repeated: its client resumes instead.
/// <code>session 16, ticket 8, acknowledged 8, batch start 8, count 4, { place 4 }, part label block, entries</code>
/// </summary>
internal static class NumbersFrame
{
    public static void Write(
        SessionHandle handle, Gather? gather, LinkTransport transport, ref readonly CommandContext context)
    {
        if (handle.Client.Session.Numbering is not { Groups: { } groups } numbering || gather is { IsResumable: false })
            return;
        if (handle.Target is Target.Cursor or Target.Named)
            return;
        handle.IsNumbered = true;
        var to = transport.BeginFrame(FrameKind.Numbers, handle.Id);
        to.UInt64((ulong)(numbering.Session >> 64));
        to.UInt64((ulong)numbering.Session);
        to.UInt64(groups.TicketOf(handle.Link.Group));
        to.Int64(numbering.Acknowledged);
        to.Int64(gather is null ? numbering.BatchStart : numbering.Number);
        var places = gather is null ? handle.Items : [0];
        to.Int32(places.Count);
        foreach (var place in places)
            to.Int32(place);
        to.Block(gather is null ? [] : KeptParts.LabelOf(handle, in context));
        if (groups.UnsentTo(handle.Link.Group) is { } unsent)
            to.Rest(unsent.Entries);
        transport.EndFrame(handle.Link.Link);
    }
}
