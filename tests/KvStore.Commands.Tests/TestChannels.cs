using System.Text;
using KvStore.Protocol.Resp;
using KvStore.Serving.Messaging;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests;

/// <summary>Subscriptions without a cluster; keeps what would have gone to the other nodes.</summary>
internal sealed class TestChannels : ISubscriptionsHost
{
    public TestChannels() => Subscriptions = new Subscriptions(this);

    public Subscriptions Subscriptions { get; }

    public List<string> Forwarded { get; } = [];

    public List<ClientSession> CutOff { get; } = [];

    public void Forward(bool isSharded, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message) =>
        Forwarded.Add((isSharded ? "shard " : "") + Latin1(channel) + ": " + Latin1(message));

    private static string Latin1(ReadOnlySpan<byte> bytes) => Encoding.Latin1.GetString(bytes);

    public void OnCutOff(ClientSession session, long bytes) => CutOff.Add(session);
}

/// <summary>The messages of a session that has no connection.</summary>
internal sealed class TestPushes(int maxBytes) : PushQueue(maxBytes)
{
    public int Wakes { get; private set; }

    public bool IsCutOff { get; private set; }

    /// <summary>What the connection would send now.</summary>
    public string Take()
    {
        BeginTaking();
        var taken = new StringBuilder();
        while (TryTake(out var message))
            taken.Append(Encoding.Latin1.GetString(message));
        return taken.ToString();
    }

    public override void CutOff() => IsCutOff = true;

    protected override void Wake() => Wakes++;
}
