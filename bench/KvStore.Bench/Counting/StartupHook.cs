using KvStore.Bench.Counting;

#pragma warning disable MA0047, RCS1110 // The runtime looks for this name outside any namespace.

/// <summary>Runs inside a node whose <c>DOTNET_STARTUP_HOOKS</c> names this assembly.</summary>
internal static class StartupHook
{
    public static void Initialize() => new Thread(AllocationCounter.Serve) { IsBackground = true }.Start();
}
