using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Loads;

/// <summary>redis-benchmark: the same client for all servers that speak Redis's protocol.</summary>
/// <param name="Command">What its <c>-t</c> takes, or a whole command.</param>
internal sealed partial record RedisLoad(string Command) : ILoad
{
    public int Requests { get; init; } = 400_000;

    public int Clients { get; init; } = 50;

    /// <summary>Requests under way on each connection.</summary>
    public int Pipeline { get; init; } = 1;

    public int ValueBytes { get; init; } = 64;

    /// <summary>Keys are drawn from so many.</summary>
    public int Keys { get; init; } = 100_000;

    /// <summary>Opens a connection for each request.</summary>
    public bool Reconnects { get; init; }

    /// <summary>Logs in as this user, whose password is its name; null for not logging in.</summary>
    public string? User { get; init; }

    public string Name =>
        $"{Command.ToUpperInvariant()} P={Pipeline}"
        + Clients switch { 50 => "", 1 => ", one client", _ => $", {Clients:N0} clients" }
        + (ValueBytes == 64 ? "" : $", {ValueBytes:N0} bytes")
        + (Keys == 100_000 ? "" : $", {Keys:N0} keys")
        + (Reconnects ? ", a connection each" : "");

    public ILoad WithRequests(int requests) => this with { Requests = requests };

    public async Task<LoadResult> RunAsync(Server server)
    {
        string[] arguments =
        [
            "-p", $"{server.TlsPort ?? server.Port}", "-n", $"{Requests}", "-c", $"{Clients}", "-P", $"{Pipeline}",
            "-d", $"{ValueBytes}", "-r", $"{Keys}", "-k", Reconnects ? "0" : "1",
            .. server.TlsPort is null ? [] : new[] { "--tls", "--insecure" },
            .. User is null ? [] : new[] { "--user", User, "-a", User },
            .. Command.Contains(' ', StringComparison.Ordinal) ? Command.Split(' ') : ["-t", Command],
        ];
        using var process = Process.Start(new ProcessStartInfo("redis-benchmark", arguments)
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var errors = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        var rate = Rate().Match(output);
        if (!rate.Success)
            throw new InvalidOperationException(
                $"redis-benchmark {string.Join(' ', arguments)} says:\n{output}{await errors}");
        // The table goes on from one percentage to the next that some request has exceeded.
        var steps = Steps().Matches(output[..output.IndexOf("Cumulative distribution", StringComparison.Ordinal)])
            .Select(static m => (Part: Number(m.Groups["part"]), Ms: Number(m.Groups["ms"])))
            .ToList();
        double At(double part) => steps.First(s => s.Part >= part).Ms;
        return new LoadResult(Requests, Number(rate.Groups["rate"]), At(50), At(99), At(99.9));
    }

    private static double Number(Group group) => double.Parse(group.ValueSpan, CultureInfo.InvariantCulture);

    [GeneratedRegex(
        @"throughput summary: (?<rate>[\d.]+)",
        RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex Rate();

    [GeneratedRegex(
        @"(?<part>[\d.]+)% <= (?<ms>[\d.]+) milliseconds",
        RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex Steps();
}
