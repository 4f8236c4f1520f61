using KvStore.Core.Slots;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Routing;

/// <summary>A connection's guest on another node, as the gateway sees it, with its one request.</summary>
/// <param name="client">The connection.</param>
/// <param name="host">The link to the node.</param>
/// <param name="id">The guest's number on the link.</param>
internal sealed class Seat(RoutedClient client, HostLink host, long id)
{
    public RoutedClient Client => client;

    public HostLink Host => host;

    public long Id => id;

    /// <summary>True for a guest that only continues a scan which another connection began on that node.</summary>
    public bool IsForCursor { get; init; }

    /// <summary>True for a guest that runs one KVCLUSTER ON, and then ends.</summary>
    public bool IsForOneCall { get; set; }

    /// <summary>True once the guest has ended, so that the next request needs another.</summary>
    public bool IsClosed { get; set; }

    /// <summary>The position that the guest must reach before it runs a command; empty for none.</summary>
    public ReadOnlyMemory<byte> Awaited { get; set; }

    /// <summary>The version of the connection's tracking options that the guest was sent last.</summary>
    public long TrackingVersion { get; set; }

    /// <summary>How many changes of those options the guest has yet to confirm.</summary>
    public int UnconfirmedOptions { get; set; }

    /// <summary>True if BCAST was on before the guest began to track, until the connection has been told so.</summary>
    public bool HasMissedChanges { get; set; }

    /// <summary>True once the connection has sent a write to this guest, or to one that it has replaced.</summary>
    public bool HasWritten { get; set; }

    /// <summary>The arguments with which a command that was handed back must be sent again; null for its own.</summary>
    public ArgumentList? Rewritten { get; set; }

    /// <summary>The requests of the batch that it runs, or the keys of its part of a command.</summary>
    public List<int> Items { get; } = [];

    /// <summary>The ranges of its part of a command.</summary>
    public RangeSet Ranges { get; set; }

    /// <summary>How many of its commands, from the first to the last write, must not be sent twice.</summary>
    public int Unrepeatable { get; set; }

    /// <summary>How the request ended; null while it is in flight.</summary>
    public RunOutcome? Outcome { get; set; } = RunOutcome.Ran;

    /// <summary>The epoch of the host's map when it replied.</summary>
    public long Epoch { get; set; }

    /// <summary>The replies, one for each command that ran.</summary>
    public List<ReadOnlyMemory<byte>> Replies { get; } = [];
}
