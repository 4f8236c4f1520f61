using System.Net;
using System.Net.Sockets;
using System.Text;
using KvStore.Core.Replication.Messages;

namespace KvStore.Host.Local;

/// <summary>
/// Asks every gateway for its INFO, as any monitoring would, and says what has changed.
/// </summary>
/// <param name="nodes">The nodes.</param>
/// <param name="password">The default user's in their settings; empty for none.</param>
/// <param name="print">Shows a line.</param>
internal sealed class HealthWatch(IReadOnlyList<ChildNode> nodes, string password, Action<string> print)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>While a person waits for the first answer.</summary>
    private static readonly TimeSpan StartInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>A start that takes longer says what it waits for.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private readonly Dictionary<string, string> _last = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _groups = new(StringComparer.Ordinal);

    private byte[] _login = password.Length == 0 ? []
        : Encoding.UTF8.GetBytes($"*2\r\n$4\r\nAUTH\r\n${Encoding.UTF8.GetByteCount(password)}\r\n{password}\r\n");

    /// <summary>The group that a node was started in, or has reported since; empty if neither is known.</summary>
    public string GroupOf(ChildNode node) => node.Arguments.Group ?? _groups.GetValueOrDefault(node.Name, "");

    /// <summary>Waits until every node serves and sees all the others, and the groups have their slots.</summary>
    /// <returns>False when a node has ended before.</returns>
    public async Task<bool> WaitUntilWholeAsync(LocalGroups groups, CancellationToken cancellation)
    {
        var startedAt = TimeProvider.System.GetTimestamp();
        using var timer = new PeriodicTimer(StartInterval);
        while (true)
        {
            var isLong = TimeProvider.System.GetElapsedTime(startedAt) >= Patience;
            var (whole, spares) = (0, 0);
            foreach (var node in nodes)
            {
                var health = await AskAsync(node.Gateway, cancellation);
                var isReady = health is { Serves: true } && (health.HasItsSlots || !groups.AreBalanced);
                if (health is { IsLocked: true } || (isReady && health!.Reachable == nodes.Count))
                    whole++;
                else if (health is { IsSpare: true })
                    spares++;
                _groups[node.Name] = health?.Group ?? "";
                if (HasChanged(node, health) && isLong)
                    Print(node, health);
            }
            if (whole + Math.Min(spares, groups.Spares) == nodes.Count)
                return true;
            if (nodes.Any(static node => node.HasExited))
                return false;
            await timer.WaitForNextTickAsync(cancellation);
        }
    }

    /// <summary>Says what changes, until it is told to stop.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(Interval);
        try
        {
            while (await timer.WaitForNextTickAsync(cancellation))
            {
                foreach (var node in nodes)
                {
                    var health = await AskAsync(node.Gateway, cancellation);
                    if (!HasChanged(node, health))
                        continue;
                    Print(node, health);
                    if (health is null)
                        print($"{node.Name} starts again with: {node.RestartCommand}");
                }
            }
        }
        catch (OperationCanceledException)
        {
            // Told to stop.
        }
    }

    private static string Describe(ChildNode node, Health? health) => health switch
    {
        null when node.HasExited => $"exited with code {node.ExitCode}",
        null => "does not answer",
        { IsLocked: true } => "is up and requires a password",
        { IsSpare: true } => $"is a spare, sees {health.Reachable} of {health.Members} members",
        _ => $"{(health.Serves ? "serves" : "is loading")}, sees {health.Reachable} of {health.Members} members"
            + (health.HasItsSlots ? "" : "; the slots are not spread yet"),
    };

    private bool HasChanged(ChildNode node, Health? health)
    {
        var description = Describe(node, health);
        if (_last.GetValueOrDefault(node.Name) == description)
            return false;
        _last[node.Name] = description;
        return true;
    }

    private void Print(ChildNode node, Health? health) =>
        print($"{node.Name} {_last[node.Name]}{(health?.Keys is { } keys ? $", {keys}" : "")}");

    private async Task<Health?> AskAsync(IPEndPoint gateway, CancellationToken cancellation)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        patience.CancelAfter(Timeout);
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync(gateway, patience.Token);
            var stream = client.GetStream();
            byte[] request = [.. _login, .. "*1\r\n$4\r\nINFO\r\n*1\r\n$4\r\nQUIT\r\n"u8];
            await stream.WriteAsync(request, patience.Token);
            using var reader = new StreamReader(stream);
            var text = await reader.ReadToEndAsync(patience.Token);
            // The password has been changed. Each further attempt would be logged as a failed login.
            if (text.StartsWith("-WRONGPASS ", StringComparison.Ordinal))
                _login = [];
            if (text.Contains("-NOAUTH ", StringComparison.Ordinal))
                return Health.Locked;
            var fields = text.Split("\r\n")
                .Select(static line => line.Split(':', 2))
                .Where(static pair => pair.Length == 2)
                .ToDictionary(static pair => pair[0], static pair => pair[1], StringComparer.Ordinal);
            return Health.From(fields);
        }
        catch (Exception error) when (error is SocketException or IOException
            || (error is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return null;
        }
    }

    /// <summary>What a node says of itself.</summary>
    /// <param name="Serves">It answers clients.</param>
    /// <param name="Reachable">How many members it can reach, itself included.</param>
    /// <param name="Members">How many there are.</param>
    /// <param name="Keys">How many keys it has, as INFO writes it; null for none.</param>
    private sealed record Health(bool Serves, int Reachable, int Members, string? Keys)
    {
        /// <summary>What is known of a node that tells more only behind a password.</summary>
        public static readonly Health Locked = new(Serves: true, Reachable: 0, Members: 0, Keys: null);

        /// <summary>True for <see cref="Locked"/>.</summary>
        public bool IsLocked => ReferenceEquals(this, Locked);

        /// <summary>Its group.</summary>
        public string Group { get; init; } = "";

        /// <summary>False while its group is not in the slot map, or slots are being moved.</summary>
        public bool HasItsSlots { get; init; }

        public bool IsSpare => Group == SlotMap.SpareGroup;

        /// <summary>Reads the fields of INFO; null where they are not of a node that is whole yet.</summary>
        public static Health? From(IReadOnlyDictionary<string, string> info) =>
            info.TryGetValue("loading", out var loading)
            && int.TryParse(info.GetValueOrDefault("kvstore_members_reachable"), out var reachable)
            && int.TryParse(info.GetValueOrDefault("kvstore_members"), out var members)
                ? new(loading == "0", reachable, members, info.GetValueOrDefault("db0")?.Split(',')[0])
                {
                    Group = info.GetValueOrDefault("group", ""),
                    HasItsSlots = info.GetValueOrDefault("group_settled") != "0",
                }
                : null;
    }
}
