using Petabridge.Cmd.Cluster;
using Petabridge.Cmd.Host;

namespace KvStore.Engine.Membership;

/// <summary>
/// Hosts Petabridge.Cmd with its cluster palette, so that <c>pbm cluster show</c> works against the node. It listens at
/// <c>petabridge.cmd.host</c> and <c>petabridge.cmd.port</c>; nodes that share a machine need a port each.
/// </summary>
internal static class PbmHost
{
    public static bool IsEnabled => true;

    public static void Start(ActorSystem system)
    {
        var administration = PetabridgeCmd.Get(system);
        administration.RegisterCommandPalette(ClusterCommands.Instance);
        administration.Start();
    }
}
