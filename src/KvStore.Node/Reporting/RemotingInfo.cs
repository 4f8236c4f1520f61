using KvStore.Engine.Seam;
using KvStore.Serving.Views;

namespace KvStore.Node.Reporting;

/// <summary>The transport's counters in INFO.</summary>
internal static class RemotingInfo
{
    public static void Append(RemotingStatistics? remoting, InfoText info)
    {
        if (remoting is null)
            return;
        info.Field("remoting_messages_in", remoting.MessagesIn);
        info.Field("remoting_messages_out", remoting.MessagesOut);
        info.Field("remoting_sends", remoting.Sends);
        info.Field("remoting_bytes_in", remoting.BytesIn);
        info.Field("remoting_bytes_out", remoting.BytesOut);
        info.Field("remoting_dropped", remoting.Dropped);
        info.Field("remoting_too_large", remoting.TooLarge);
        info.Field("remoting_incomplete_bytes", remoting.IncompleteBytes);
        info.Field("remoting_incomplete_dropped", remoting.IncompleteDropped);
        info.Field("remoting_undeliverable", remoting.Undeliverable);
        info.Field("remoting_malformed_peers", remoting.MalformedPeers);
        info.Field("remoting_refused_peers", remoting.RefusedPeers);
        info.Field("remoting_reconnects", remoting.Reconnects);
    }
}
