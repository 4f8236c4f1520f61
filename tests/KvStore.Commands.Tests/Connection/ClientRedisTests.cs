namespace KvStore.Commands.Tests.Connection;

/// <summary>What redis-server 7.0.15 answered, byte for byte, is what this store answers.</summary>
public sealed class ClientRedisTests
{
    [Fact]
    public void CLIENT_KILL() => new CommandScript().Run(
        """
        > CLIENT KILL
        -ERR wrong number of arguments for 'client|kill' command\r\n
        > CLIENT KILL 1.1.1.1:1
        -ERR No such client\r\n
        > CLIENT KILL ID 10 x
        -ERR syntax error\r\n
        > CLIENT KILL ID str
        -ERR client-id should be greater than 0\r\n
        > CLIENT KILL ID -1
        -ERR client-id should be greater than 0\r\n
        > CLIENT KILL ID 0
        -ERR client-id should be greater than 0\r\n
        > CLIENT KILL ID 999999
        :0\r\n
        > CLIENT KILL TYPE foo
        -ERR Unknown client type 'foo'\r\n
        > CLIENT KILL TYPE pubsub
        :0\r\n
        > CLIENT KILL TYPE slave
        :0\r\n
        > CLIENT KILL USER foo
        -ERR No such user 'foo'\r\n
        > CLIENT KILL USER default ID 999999
        :0\r\n
        > CLIENT KILL SKIPME foo
        -ERR syntax error\r\n
        > CLIENT KILL foo bar
        -ERR syntax error\r\n
        > CLIENT KILL LADDR 1.1.1.1:1
        :0\r\n
        > CLIENT KILL ADDR 1.1.1.1:1 SKIPME no
        :0\r\n
        """);

    [Fact]
    public void CLIENT_and_the_connection() => new CommandScript().Run(
        """
        > CLIENT REPLY
        -ERR wrong number of arguments for 'client|reply' command\r\n
        > CLIENT REPLY foo
        -ERR syntax error\r\n
        > CLIENT REPLY ON
        +OK\r\n
        > CLIENT NO-EVICT
        -ERR wrong number of arguments for 'client|no-evict' command\r\n
        > CLIENT NO-EVICT foo
        -ERR syntax error\r\n
        > CLIENT NO-EVICT on
        +OK\r\n
        > CLIENT NO-EVICT OFF
        +OK\r\n
        > CLIENT NO-TOUCH on
        +OK\r\n
        > CLIENT PAUSE
        -ERR wrong number of arguments for 'client|pause' command\r\n
        > CLIENT PAUSE x
        -ERR timeout is not an integer or out of range\r\n
        > CLIENT PAUSE -1
        -ERR timeout is negative\r\n
        > CLIENT PAUSE 10 foo
        -ERR CLIENT PAUSE mode must be WRITE or ALL\r\n
        > CLIENT PAUSE 10 WRITE x
        -ERR unknown subcommand or wrong number of arguments for 'PAUSE'. Try CLIENT HELP.\r\n
        > CLIENT PAUSE 0
        +OK\r\n
        > CLIENT UNPAUSE
        +OK\r\n
        > CLIENT UNPAUSE x
        -ERR wrong number of arguments for 'client|unpause' command\r\n
        > CLIENT UNBLOCK
        -ERR wrong number of arguments for 'client|unblock' command\r\n
        > CLIENT UNBLOCK x
        -ERR value is not an integer or out of range\r\n
        > CLIENT UNBLOCK 999999
        :0\r\n
        > CLIENT UNBLOCK 999999 foo
        -ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR\r\n
        > CLIENT UNBLOCK 999999 ERROR
        :0\r\n
        > CLIENT UNBLOCK 999999 TIMEOUT x
        -ERR unknown subcommand or wrong number of arguments for 'UNBLOCK'. Try CLIENT HELP.\r\n
        > CLIENT TRACKING
        -ERR wrong number of arguments for 'client|tracking' command\r\n
        > CLIENT TRACKING foo
        -ERR syntax error\r\n
        > CLIENT TRACKING on foo
        -ERR syntax error\r\n
        > CLIENT TRACKING off
        +OK\r\n
        > CLIENT TRACKINGINFO
        *6\r\n$5\r\nflags\r\n*1\r\n$3\r\noff\r\n$8\r\nredirect\r\n:-1\r\n$8\r\nprefixes\r\n*0\r\n
        > CLIENT GETREDIR
        :-1\r\n
        > CLIENT CACHING
        -ERR wrong number of arguments for 'client|caching' command\r\n
        > CLIENT CACHING yes
        -ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled\r\n
        > CLIENT LIST ID 999999 888888
        $0\r\n\r\n
        > CLIENT LIST ID 1 x
        -ERR Invalid client ID\r\n
        """);
}
