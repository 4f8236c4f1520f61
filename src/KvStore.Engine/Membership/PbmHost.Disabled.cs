namespace KvStore.Engine.Membership;

/// <summary>Compiled in place of the Petabridge.Cmd host, unless the build has <c>-p:PetabridgeCmd=true</c>.</summary>
internal static class PbmHost
{
    public static bool IsEnabled => false;

    public static void Start(ActorSystem system) => ArgumentNullException.ThrowIfNull(system);
}
