using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Serving.Families.Server;

/// <summary>The section of INFO that only the Sentinel port has.</summary>
internal static class SentinelSection
{
    public const string Title = "Sentinel";

    public static void Write(ref readonly CommandContext context, InfoText info)
    {
        var group = context.Sentinel.Observe();
        info.Field("sentinel_masters", group.Master is null ? 0 : 1);
        info.Field("sentinel_tilt", 0);
        info.Field("sentinel_tilt_since_seconds", -1);
        info.Field("sentinel_running_scripts", 0);
        info.Field("sentinel_scripts_queue_length", 0);
        info.Field("sentinel_simulate_failure_flags", 0);
        if (group.Master is not { } master)
            return;
        info.Field(
            "master0",
            $"name={context.Sentinel.MasterName},status={(master.IsOnline ? "ok" : "sdown")},"
                + $"address={master.Host}:{master.Port + context.Session.PortShift},"
                + $"slaves={group.Replicas.Count},sentinels={group.Nodes.Count}");
    }
}
