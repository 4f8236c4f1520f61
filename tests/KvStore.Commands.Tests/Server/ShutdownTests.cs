using KvStore.Commands.Users;

namespace KvStore.Commands.Tests.Server;

public sealed class ShutdownTests : IDisposable
{
    private readonly TestStore _store = new();
    private int _requests;

    public ShutdownTests() => _store.ServerInfo.RequestShutdown = () => _requests++;

    public void Dispose() => _store.Dispose();

    [Fact]
    public void SHUTDOWN_is_logged_and_closes_the_connection_without_a_reply()
    {
        _store.Send("PING\r\nSHUTDOWN NOSAVE NOW\r\nPING\r\n").ShouldBe("+PONG\r\n");
        (_requests, _store.IsClosed).ShouldBe((1, true));
        _store.ServerInfo.Administered.ShouldBe(["SHUTDOWN NOSAVE NOW"]);
    }

    [Theory]
    [InlineData("SHUTDOWN SOON", "-ERR syntax error")]
    [InlineData("SHUTDOWN SAVE NOSAVE", "-ERR syntax error")]
    [InlineData("SHUTDOWN ABORT NOW", "-ERR syntax error")]
    [InlineData("SHUTDOWN ABORT", "-ERR No shutdown in progress.")]
    [InlineData("SHUTDOWN SAVE", "-ERR this node has no working log")]
    [InlineData("MULTI\r\nSHUTDOWN\r\nEXEC", "-EXECABORT")]
    [InlineData("ACL SETUSER app on nopass ~* +@all -@dangerous\r\nAUTH app x\r\nSHUTDOWN", "-NOPERM")]
    public void A_refused_SHUTDOWN_stops_nothing(string commands, string error)
    {
        _store.Send(commands + "\r\n").ShouldContain(error);
        (_requests, _store.IsClosed).ShouldBe((0, false));
    }

    [Fact]
    public void An_embedded_node_refuses_SHUTDOWN_by_default()
    {
        _store.ServerInfo.RequestShutdown = null;
        _store.Resp("SHUTDOWN").ShouldStartWith("-ERR this node is embedded");
    }

    [Fact]
    public void While_a_node_loads_only_a_configured_user_may_stop_it()
    {
        using var configured = new TestStore(users: ConfiguredUsers.Read(StoreCommands.Table, "pw", []));
        configured.ServerInfo.RequestShutdown = _store.ServerInfo.RequestShutdown;
        _store.ServerInfo.Loading = configured.ServerInfo.Loading = true;

        _store.Resp("SHUTDOWN").ShouldStartWith("-LOADING");
        _requests.ShouldBe(0);

        configured.Send("AUTH pw\r\nSHUTDOWN\r\n");
        _requests.ShouldBe(1);
    }
}
