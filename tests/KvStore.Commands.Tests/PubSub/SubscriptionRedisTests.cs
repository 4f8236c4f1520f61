namespace KvStore.Commands.Tests.PubSub;

/// <summary>What redis-server 7.0.15 answered, byte for byte, is what this store answers.</summary>
public sealed class SubscriptionRedisTests
{
    [Fact]
    public void Every_name_is_answered_for_itself_with_how_many_the_connection_has() => new CommandScript().Run(
        """
        > SUBSCRIBE
        -ERR wrong number of arguments for 'subscribe' command\r\n
        > PUBLISH news
        -ERR wrong number of arguments for 'publish' command\r\n
        > PUBLISH news hello
        :0\r\n
        > UNSUBSCRIBE
        *3\r\n$11\r\nunsubscribe\r\n$-1\r\n:0\r\n
        > PUNSUBSCRIBE
        *3\r\n$12\r\npunsubscribe\r\n$-1\r\n:0\r\n
        > SUNSUBSCRIBE
        *3\r\n$12\r\nsunsubscribe\r\n$-1\r\n:0\r\n
        > UNSUBSCRIBE a b
        *3\r\n$11\r\nunsubscribe\r\n$1\r\na\r\n:0\r\n*3\r\n$11\r\nunsubscribe\r\n$1\r\nb\r\n:0\r\n
        > PUNSUBSCRIBE a*
        *3\r\n$12\r\npunsubscribe\r\n$2\r\na*\r\n:0\r\n
        > SUNSUBSCRIBE a
        *3\r\n$12\r\nsunsubscribe\r\n$1\r\na\r\n:0\r\n
        > SUBSCRIBE news other news
        *3\r\n$9\r\nsubscribe\r\n$4\r\nnews\r\n:1\r\n*3\r\n$9\r\nsubscribe\r\n$5\r\nother\r\n:2\r\n*3\r\n$9\r\n
          subscribe\r\n$4\r\nnews\r\n:2\r\n
        > PSUBSCRIBE n* o*
        *3\r\n$10\r\npsubscribe\r\n$2\r\nn*\r\n:3\r\n*3\r\n$10\r\npsubscribe\r\n$2\r\no*\r\n:4\r\n
        > SSUBSCRIBE part
        *3\r\n$10\r\nssubscribe\r\n$4\r\npart\r\n:1\r\n
        > UNSUBSCRIBE other
        *3\r\n$11\r\nunsubscribe\r\n$5\r\nother\r\n:3\r\n
        > UNSUBSCRIBE none
        *3\r\n$11\r\nunsubscribe\r\n$4\r\nnone\r\n:3\r\n
        > UNSUBSCRIBE
        *3\r\n$11\r\nunsubscribe\r\n$4\r\nnews\r\n:2\r\n
        > PUNSUBSCRIBE o*
        *3\r\n$12\r\npunsubscribe\r\n$2\r\no*\r\n:1\r\n
        > PUNSUBSCRIBE
        *3\r\n$12\r\npunsubscribe\r\n$2\r\nn*\r\n:0\r\n
        > SUNSUBSCRIBE part
        *3\r\n$12\r\nsunsubscribe\r\n$4\r\npart\r\n:0\r\n
        > SUBSCRIBE ""
        *3\r\n$9\r\nsubscribe\r\n$0\r\n\r\n:1\r\n
        """);

    [Fact]
    public void In_RESP2_a_subscriber_is_refused_what_it_could_not_tell_from_messages() => new CommandScript().Run(
        """
        > PSUBSCRIBE n*
        *3\r\n$10\r\npsubscribe\r\n$2\r\nn*\r\n:1\r\n
        > GET a
        -ERR Can't execute 'get': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this 
          context\r\n
        > HELLO 3
        -ERR Can't execute 'hello': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this 
          context\r\n
        > GET
        -ERR wrong number of arguments for 'get' command\r\n
        > NOSUCH a
        -ERR unknown command 'NOSUCH', with args beginning with: 'a' \r\n
        > CLIENT LIST
        -ERR Can't execute 'client|list': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in 
          this context\r\n
        > CONFIG GET
        -ERR wrong number of arguments for 'config|get' command\r\n
        > PUBLISH news hello
        -ERR Can't execute 'publish': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in 
          this context\r\n
        > PING
        *2\r\n$4\r\npong\r\n$0\r\n\r\n
        > PING hello
        *2\r\n$4\r\npong\r\n$5\r\nhello\r\n
        > PING a b
        -ERR wrong number of arguments for 'ping' command\r\n
        > PUNSUBSCRIBE
        *3\r\n$12\r\npunsubscribe\r\n$2\r\nn*\r\n:0\r\n
        > GET a
        $-1\r\n
        > PING
        +PONG\r\n
        > SSUBSCRIBE part
        *3\r\n$10\r\nssubscribe\r\n$4\r\npart\r\n:1\r\n
        > GET a
        -ERR Can't execute 'get': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this 
          context\r\n
        > RESET
        +RESET\r\n
        > GET a
        $-1\r\n
        > SUBSCRIBE a
        *3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:1\r\n
        > QUIT
        +OK\r\n
        """);

    [Fact]
    public void A_subscriber_that_speaks_RESP3_may_send_anything() => new CommandScript().Run(
        """
        > HELLO 3
        %7\r\n$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n$5\r\n7.4.0\r\n$5\r\nproto\r\n:3\r\n$2\r\nid\r\n:3\r\n
          $4\r\nmode\r\n$10\r\nstandalone\r\n$4\r\nrole\r\n$6\r\nmaster\r\n$7\r\nmodules\r\n*0\r\n
        > SUBSCRIBE news other
        >3\r\n$9\r\nsubscribe\r\n$4\r\nnews\r\n:1\r\n>3\r\n$9\r\nsubscribe\r\n$5\r\nother\r\n:2\r\n
        > PSUBSCRIBE n*
        >3\r\n$10\r\npsubscribe\r\n$2\r\nn*\r\n:3\r\n
        > SSUBSCRIBE part
        >3\r\n$10\r\nssubscribe\r\n$4\r\npart\r\n:1\r\n
        > GET a
        _\r\n
        > PING
        +PONG\r\n
        > PING hello
        $5\r\nhello\r\n
        > PUBSUB CHANNELS
        *2\r\n$4\r\nnews\r\n$5\r\nother\r\n
        > PUBSUB NUMSUB news other none
        *6\r\n$4\r\nnews\r\n:1\r\n$5\r\nother\r\n:1\r\n$4\r\nnone\r\n:0\r\n
        > PUBSUB NUMPAT
        :1\r\n
        > PUBSUB SHARDCHANNELS
        *1\r\n$4\r\npart\r\n
        > PUBSUB SHARDNUMSUB part none
        *4\r\n$4\r\npart\r\n:1\r\n$4\r\nnone\r\n:0\r\n
        > UNSUBSCRIBE news
        >3\r\n$11\r\nunsubscribe\r\n$4\r\nnews\r\n:2\r\n
        > UNSUBSCRIBE other
        >3\r\n$11\r\nunsubscribe\r\n$5\r\nother\r\n:1\r\n
        > UNSUBSCRIBE
        >3\r\n$11\r\nunsubscribe\r\n_\r\n:1\r\n
        > PUNSUBSCRIBE
        >3\r\n$12\r\npunsubscribe\r\n$2\r\nn*\r\n:0\r\n
        > PUNSUBSCRIBE
        >3\r\n$12\r\npunsubscribe\r\n_\r\n:0\r\n
        > SUNSUBSCRIBE
        >3\r\n$12\r\nsunsubscribe\r\n$4\r\npart\r\n:0\r\n
        > SUNSUBSCRIBE
        >3\r\n$12\r\nsunsubscribe\r\n_\r\n:0\r\n
        """);

    [Fact]
    public void PUBSUB_and_what_is_missing() => new CommandScript().Run(
        """
        > PUBSUB
        -ERR wrong number of arguments for 'pubsub' command\r\n
        > PUBSUB CHANNELS
        *0\r\n
        > PUBSUB CHANNELS a b
        -ERR unknown subcommand or wrong number of arguments for 'CHANNELS'. Try PUBSUB HELP.\r\n
        > PUBSUB CHANNELS a
        *0\r\n
        > PUBSUB NUMSUB
        *0\r\n
        > PUBSUB NUMSUB a b
        *4\r\n$1\r\na\r\n:0\r\n$1\r\nb\r\n:0\r\n
        > PUBSUB NUMPAT
        :0\r\n
        > PUBSUB NUMPAT a
        -ERR wrong number of arguments for 'pubsub|numpat' command\r\n
        > PUBSUB SHARDCHANNELS
        *0\r\n
        > PUBSUB SHARDCHANNELS a b
        -ERR unknown subcommand or wrong number of arguments for 'SHARDCHANNELS'. Try PUBSUB HELP.\r\n
        > PUBSUB SHARDNUMSUB a
        *2\r\n$1\r\na\r\n:0\r\n
        > PUBSUB FOO
        -ERR unknown subcommand 'FOO'. Try PUBSUB HELP.\r\n
        > SPUBLISH a
        -ERR wrong number of arguments for 'spublish' command\r\n
        > SPUBLISH a b
        :0\r\n
        > PSUBSCRIBE
        -ERR wrong number of arguments for 'psubscribe' command\r\n
        > SSUBSCRIBE
        -ERR wrong number of arguments for 'ssubscribe' command\r\n
        """);
}
