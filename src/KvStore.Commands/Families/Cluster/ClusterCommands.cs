using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Families.Cluster;

/// <summary>CLUSTER, as a server answers that has Redis's cluster mode off.</summary>
internal static class ClusterCommands
{
    public static void Info(ref CommandContext context)
    {
        var info = new InfoText();
        info.Field("cluster_enabled", 0);
        info.Field("cluster_state", context.Server.Loading ? "fail" : "ok");
        info.Field("cluster_known_nodes", context.Server.Members.Count);
        // redis-py fails on a line with a second colon, so there colons become dashes. Before version 5 it speaks only
        // RESP2 and does not tell its name.
        var keepsColons = context.Reply.Format != ReplyFormat.Resp2
            && !context.Session.LibraryName.Contains("-py", StringComparison.Ordinal);
        var index = 0;
        foreach (var member in context.Server.Members)
        {
            var port = member.Address.LastIndexOf(':');
            var address = keepsColons ? member.Address : member.Address.Replace(':', '-');
            var rest = $"host={member.Address[..port]},port={member.Address[(port + 1)..]}"
                + $",status={member.Status},reachable={(member.IsReachable ? 1 : 0)}";
            info.Field(
                $"member{index++}", $"name={member.Name.Replace(':', '-')},address={address},{rest.Replace(':', '-')}");
        }
        context.Reply.Verbatim(Encoding.UTF8.GetBytes(info.ToString()));
    }

    public static void NotHere(ref CommandContext context) =>
        context.Reply.Error("ERR This instance has cluster support disabled"u8);
}
