using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.Tracking;

/// <summary>A store whose own connection speaks RESP3, and another connection that writes.</summary>
public abstract class TrackingFixture : IDisposable
{
    internal const string InvalidateAll = ">2\r\n$10\r\ninvalidate\r\n_\r\n";

    private protected TrackingFixture(TestStore? store = null)
    {
        Store = store ?? new TestStore();
        Store.Resp("HELLO", "3");
    }

    private protected TestStore Store { get; }

    private protected ClientSession Writer { get; } = TestStore.Connect(4);

    public void Dispose()
    {
        Store.Dispose();
        GC.SuppressFinalize(this);
    }

    internal static string Invalidate(params string[] keys) =>
        ">2\r\n$10\r\ninvalidate\r\n" + TestStore.Encode(keys);

    /// <summary>Sends commands on the store's own connection, in one batch.</summary>
    private protected string Send(params string[] commands) => Store.Send(Encode(commands));

    private protected string Write(params string[] commands) => Store.SendAs(Writer, Encode(commands));

    private protected string Pushes(ClientSession? session = null) =>
        ((TestPushes)(session ?? Store.Session).Pushes!).Take();

    private protected ClientSession Connect(long id, params string[] commands)
    {
        var session = TestStore.Connect(id, maxBytes: 4096);
        Store.ServerInfo.Sessions.Add(session);
        Store.SendAs(session, Encode(commands));
        return session;
    }

    private protected string TrackingInfo() => string.Join(
        ' ', Write("INFO").Split("\r\n").Where(static l => l.StartsWith("tracking_", StringComparison.Ordinal)));

    private static string Encode(string[] commands) =>
        string.Concat(commands.Select(static c => TestStore.Encode(c.Split(' '))));
}
