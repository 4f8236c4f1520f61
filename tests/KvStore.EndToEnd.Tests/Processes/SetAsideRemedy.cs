namespace KvStore.EndToEnd.Tests.Processes;

/// <summary>Follows the doctor's remedy for set-aside data to the letter.</summary>
internal static class SetAsideRemedy
{
    /// <summary>Runs the command that the doctor prints, and returns its output.</summary>
    /// <param name="port">The gateway that the doctor asks.</param>
    /// <param name="scratch">The scratch node, if the remedy may need one.</param>
    /// <param name="launcher">Runs kv in the node's network.</param>
    public static async Task<string> RunAsync(int port, NodeUnderTest? scratch = null, string[]? launcher = null)
    {
        const string Command = "kv restore ";
        var diagnosis = "";
        await Eventually.AreTrueAsync(
            async () =>
            {
                await using var doctor = Start(["doctor", "--at", $"{port}"]);
                await doctor.WaitForExitAsync();
                diagnosis = doctor.Output;
                return diagnosis.Contains(Command, StringComparison.Ordinal);
            },
            () => diagnosis);
        var words = diagnosis.Split(Command)[1].Split(';')[0].Split(' ');
        await using var kv =
            Start(["restore", .. words.Select(word => word == "SCRATCH" ? $"{scratch!.GatewayPort}" : word)]);
        (await kv.WaitForExitAsync()).ShouldBe(0, diagnosis + kv.Output);
        return kv.Output;

        ProductProcess Start(string[] arguments) => ProductProcess.StartBy(launcher ?? [], "kv", arguments);
    }
}
