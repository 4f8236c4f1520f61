namespace KvStore.Commands.Tests.Tracking;

/// <summary>The replies of redis-server 7.0.15.</summary>
public sealed class TrackingRedisTests
{
    private const string Options = """
        > CLIENT TRACKING on PREFIX a
        -ERR PREFIX option requires BCAST mode to be enabled\r\n
        > CLIENT TRACKING on BCAST OPTIN
        -ERR OPTIN and OPTOUT are not compatible with BCAST\r\n
        > CLIENT TRACKING on OPTIN OPTOUT
        -ERR You can't specify both OPTIN mode and OPTOUT mode\r\n
        > CLIENT TRACKING on REDIRECT x
        -ERR value is not an integer or out of range\r\n
        > CLIENT TRACKING on REDIRECT 99999
        -ERR The client ID you want redirect to does not exist\r\n
        > CLIENT TRACKING off REDIRECT 0
        -ERR The client ID you want redirect to does not exist\r\n
        > CLIENT TRACKING on REDIRECT
        -ERR syntax error\r\n
        > CLIENT TRACKING on REDIRECT 3 REDIRECT 3
        -ERR A client can only redirect to a single other client\r\n
        > CLIENT TRACKING on BCAST PREFIX ab PREFIX a
        -ERR Prefix 'ab' overlaps with another provided prefix 'a'. Prefixes for a single client must not overlap.\r\n
        > CLIENT TRACKING on BCAST PREFIX a PREFIX a
        -ERR Prefix 'a' overlaps with another provided prefix 'a'. Prefixes for a single client must not overlap.\r\n
        > CLIENT CACHING foo
        -ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mod
        e enabled\r\n
        > CLIENT TRACKING on
        +OK\r\n
        > CLIENT GETREDIR
        :0\r\n
        > CLIENT TRACKINGINFO
        *6\r\n$5\r\nflags\r\n*1\r\n$2\r\non\r\n$8\r\nredirect\r\n:0\r\n$8\r\nprefixes\r\n*0\r\n
        > CLIENT CACHING yes
        -ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.\r\n
        > CLIENT CACHING no
        -ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.\r\n
        > CLIENT CACHING foo
        -ERR syntax error\r\n
        > CLIENT TRACKING on BCAST
        -ERR You can't switch BCAST mode on/off before disabling tracking for this client, and then re-enabl
        ing it with a different mode.\r\n
        > CLIENT TRACKING on OPTIN NOLOOP
        +OK\r\n
        > CLIENT TRACKING on OPTOUT
        -ERR You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, and then re-enabl
        ing it with a different mode.\r\n
        > CLIENT CACHING no
        -ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.\r\n
        > CLIENT CACHING yes
        +OK\r\n
        > CLIENT TRACKINGINFO
        *6\r\n$5\r\nflags\r\n*4\r\n$2\r\non\r\n$5\r\noptin\r\n$11\r\ncaching-yes\r\n$6\r\nnoloop\r\n$8\r\nre
        direct\r\n:0\r\n$8\r\nprefixes\r\n*0\r\n
        > CLIENT TRACKINGINFO
        *6\r\n$5\r\nflags\r\n*4\r\n$2\r\non\r\n$5\r\noptin\r\n$11\r\ncaching-yes\r\n$6\r\nnoloop\r\n$8\r\nre
        direct\r\n:0\r\n$8\r\nprefixes\r\n*0\r\n
        > NOSUCH
        -ERR unknown command 'NOSUCH', with args beginning with: \r\n
        > CLIENT TRACKINGINFO
        *6\r\n$5\r\nflags\r\n*3\r\n$2\r\non\r\n$5\r\noptin\r\n$6\r\nnoloop\r\n$8\r\nredirect\r\n:0\r\n$8\r\n
        prefixes\r\n*0\r\n
        > CLIENT CACHING yes
        +OK\r\n
        > CLIENT NOSUCH
        -ERR unknown subcommand 'NOSUCH'. Try CLIENT HELP.\r\n
        > CLIENT TRACKINGINFO
        *6\r\n$5\r\nflags\r\n*3\r\n$2\r\non\r\n$5\r\noptin\r\n$6\r\nnoloop\r\n$8\r\nredirect\r\n:0\r\n$8\r\n
        prefixes\r\n*0\r\n
        > CLIENT TRACKING on
        +OK\r\n
        > CLIENT TRACKING on OPTOUT
        +OK\r\n
        > CLIENT CACHING no
        +OK\r\n
        > CLIENT TRACKINGINFO
        *6\r\n$5\r\nflags\r\n*3\r\n$2\r\non\r\n$6\r\noptout\r\n$10\r\ncaching-no\r\n$8\r\nredirect\r\n:0\r\n
        $8\r\nprefixes\r\n*0\r\n
        > CLIENT TRACKING off
        +OK\r\n
        > CLIENT TRACKING on BCAST PREFIX b PREFIX a
        +OK\r\n
        > CLIENT TRACKING on BCAST PREFIX ab
        -ERR Prefix 'ab' overlaps with an existing prefix 'a'. Prefixes for a single client must not overlap.\r\n
        > CLIENT TRACKING on BCAST PREFIX a
        -ERR Prefix 'a' overlaps with an existing prefix 'a'. Prefixes for a single client must not overlap.\r\n
        > CLIENT TRACKING on
        -ERR You can't switch BCAST mode on/off before disabling tracking for this client, and then re-enabl
        ing it with a different mode.\r\n
        > CLIENT TRACKING on BCAST NOLOOP
        +OK\r\n
        > CLIENT TRACKINGINFO
        *6\r\n$5\r\nflags\r\n*3\r\n$2\r\non\r\n$5\r\nbcast\r\n$6\r\nnoloop\r\n$8\r\nredirect\r\n:0\r\n$8\r\n
        prefixes\r\n*3\r\n$0\r\n\r\n$1\r\na\r\n$1\r\nb\r\n
        > RESET
        +RESET\r\n
        > CLIENT TRACKINGINFO
        *6\r\n$5\r\nflags\r\n*1\r\n$3\r\noff\r\n$8\r\nredirect\r\n:-1\r\n$8\r\nprefixes\r\n*0\r\n
        > CONFIG GET tracking-table-max-keys
        *2\r\n$23\r\ntracking-table-max-keys\r\n$7\r\n1000000\r\n
        """;

    [Fact]
    public void Options_are_checked_and_reported_as_in_Redis()
    {
        using var store = new TestStore();
        CommandScript.Run(store, Options);
    }
}
