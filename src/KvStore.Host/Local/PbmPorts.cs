using KvStore.Engine;

namespace KvStore.Host.Local;

/// <summary>Gives each local node a port for Petabridge.Cmd, in a build with <c>-p:PetabridgeCmd=true</c>.</summary>
internal static class PbmPorts
{
    // The package's own default, where pbm looks when it is not told another.
    private const int FirstPort = 9110;

    private const string Setting = "petabridge.cmd.port=";

    /// <summary>The settings of a node with its port before them, so that the user's own setting wins.</summary>
    public static IReadOnlyList<string> AddTo(IReadOnlyList<string> set, int index, bool portsAreFixed) =>
        ActorEngine.HostsPetabridgeCmd ? [$"{Setting}{(portsAreFixed ? FirstPort + index : 0)}", .. set] : set;

    public static void Print(IReadOnlyList<ChildNode> nodes)
    {
        if (!ActorEngine.HostsPetabridgeCmd)
            return;
        Console.Out.WriteLine("To administer one with Petabridge.Cmd:");
        foreach (var node in nodes)
        {
            var port = node.Arguments.Set.Last(
                static setting => setting.StartsWith(Setting, StringComparison.Ordinal))[Setting.Length..];
            Console.Out.WriteLine(
                port == "0"
                    ? $"  {node.Name}: its port is in its log"
                    : $"  {node.Name}: pbm 127.0.0.1:{port} cluster show");
        }
        Console.Out.WriteLine();
    }
}
