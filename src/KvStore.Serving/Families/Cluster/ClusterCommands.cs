using System.Text;
using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Serving.Families.Cluster;

/// <summary>
/// CLUSTER. Without cluster mode it answers as a standalone Redis does, because clients such as StackExchange.Redis
/// take any other reply to CLUSTER NODES for a cluster.
/// </summary>
internal static class ClusterCommands
{
    public static void Info(ref CommandContext context)
    {
        var info = new InfoText();
        info.Field("cluster_enabled", context.Server.IsClusterMode ? 1 : 0);
        info.Field("cluster_state", context.Server.Loading ? "fail" : "ok");
        info.Field("cluster_known_nodes", context.Server.Members.Count);
        if (context.Server.IsClusterMode)
            TopologyCommands.AppendInfo(in context, info);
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

    public static void Forward(ref CommandContext context)
    {
        context.Session.WantsForwarding = true;
        context.Reply.Ok();
    }

    public static void Asking(ref CommandContext context) => context.Reply.Ok();

    public static void ReadOnly(ref CommandContext context) => SetReadsLocally(ref context, readsLocally: true);

    public static void ReadWrite(ref CommandContext context) => SetReadsLocally(ref context, readsLocally: false);

    public static CommandMethod InClusterMode(CommandMethod method) => (ref context) =>
    {
        if (context.Server.IsClusterMode)
            method(ref context);
        else
            NotHere(ref context);
    };

    public static void NotHere(ref CommandContext context) => context.Reply.Error(
        context.Server.IsClusterMode
            ? "ERR this subcommand is not supported; use 'kv cluster', 'kv shards' and 'kv rebalance'"u8
            : "ERR This instance has cluster support disabled"u8);

    private static void SetReadsLocally(ref CommandContext context, bool readsLocally)
    {
        context.Session.Chosen = context.Session.Chosen with { ReadsLocally = readsLocally };
        context.Session.UpdateLevels();
        context.Reply.Ok();
    }
}
