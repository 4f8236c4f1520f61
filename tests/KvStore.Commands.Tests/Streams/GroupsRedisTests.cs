namespace KvStore.Commands.Tests.Streams;

/// <summary>Replies recorded from redis-server 7.0.15.</summary>
public sealed class GroupsRedisTests
{
    [Fact]
    public void Groups_and_consumers_are_created_and_deleted() => new CommandScript().Run(
        """
        > XGROUP CREATE s g $
        -ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the
           MKSTREAM option to create an empty stream automatically.\r\n
        > XGROUP CREATE s g x MKSTREAM
        -ERR Invalid stream ID specified as stream command argument\r\n
        > EXISTS s
        :0\r\n
        > XGROUP CREATE s g $ MKSTREAM
        +OK\r\n
        > XGROUP CREATE s g 0
        -BUSYGROUP Consumer Group name already exists\r\n
        > XGROUP CREATE s h 0 ENTRIESREAD -2
        -ERR value for ENTRIESREAD must be positive or -1\r\n
        > XGROUP CREATE s h 0 x
        -ERR unknown subcommand or wrong number of arguments for 'CREATE'. Try XGROUP HELP.\r\n
        > XGROUP SETID s h 0
        -NOGROUP No such consumer group 'h' for key name 's'\r\n
        > XGROUP SETID s g 5 ENTRIESREAD 3
        +OK\r\n
        > XGROUP CREATECONSUMER s g c
        :1\r\n
        > XGROUP CREATECONSUMER s g c
        :0\r\n
        > XINFO GROUPS s
        *1\r\n*12\r\n$4\r\nname\r\n$1\r\ng\r\n$9\r\nconsumers\r\n:1\r\n$7\r\npending\r\n:0\r\n$17\r\n
        last-delivered-id\r\n$3\r\n5-0\r\n$12\r\nentries-read\r\n:3\r\n$3\r\nlag\r\n:0\r\n
        > XGROUP DELCONSUMER s g c
        :0\r\n
        > XINFO CONSUMERS s g
        *0\r\n
        > XGROUP DESTROY s g
        :1\r\n
        > XGROUP DESTROY s g
        :0\r\n
        > EXISTS s
        :1\r\n
        > XINFO GROUPS none
        -ERR no such key\r\n
        > XINFO STREAM s FULL COUNT
        -ERR unknown subcommand or wrong number of arguments for 'STREAM'. Try XINFO HELP.\r\n
        """);

    [Fact]
    public void Entries_are_pending_until_they_are_acknowledged() => new CommandScript().Run(
        """
        > XADD s 1 f 1
        $3\r\n1-0\r\n
        > XADD s 2 f 2
        $3\r\n2-0\r\n
        > XADD s 3 f 3
        $3\r\n3-0\r\n
        > XREADGROUP GROUP g c STREAMS s >
        -NOGROUP No such key 's' or consumer group 'g' in XREADGROUP with GROUP option\r\n
        > XGROUP CREATE s g 0
        +OK\r\n
        > XREADGROUP GROUP g c COUNT 2 STREAMS s >
        *1\r\n*2\r\n$1\r\ns\r\n*2\r\n*2\r\n$3\r\n1-0\r\n*2\r\n$1\r\nf\r\n$1\r\n1\r\n*2\r\n$3\r\n2-0\r\n*2\r\n$1\r\nf\r\n
        $1\r\n2\r\n
        > XREADGROUP GROUP g b STREAMS s >
        *1\r\n*2\r\n$1\r\ns\r\n*1\r\n*2\r\n$3\r\n3-0\r\n*2\r\n$1\r\nf\r\n$1\r\n3\r\n
        > XREADGROUP GROUP g b STREAMS s >
        *-1\r\n
        > XREADGROUP COUNT 1 COUNT 1 STREAMS s >
        -ERR Missing GROUP option for XREADGROUP\r\n
        > XPENDING s g
        *4\r\n:3\r\n$3\r\n1-0\r\n$3\r\n3-0\r\n*2\r\n*2\r\n$1\r\nb\r\n$1\r\n1\r\n*2\r\n$1\r\nc\r\n$1\r\n2\r\n
        > XDEL s 2
        :1\r\n
        > XREADGROUP GROUP g c STREAMS s 0
        *1\r\n*2\r\n$1\r\ns\r\n*2\r\n*2\r\n$3\r\n1-0\r\n*2\r\n$1\r\nf\r\n$1\r\n1\r\n*2\r\n$3\r\n2-0\r\n*-1\r\n
        > XACK s g 1 x
        -ERR Invalid stream ID specified as stream command argument\r\n
        > XACK s g 1 1 9
        :1\r\n
        > XGROUP DELCONSUMER s g c
        :1\r\n
        > XGROUP SETID s g 0
        +OK\r\n
        > XREADGROUP GROUP g d NOACK STREAMS s >
        *1\r\n*2\r\n$1\r\ns\r\n*2\r\n*2\r\n$3\r\n1-0\r\n*2\r\n$1\r\nf\r\n$1\r\n1\r\n*2\r\n$3\r\n3-0\r\n*2\r\n$1\r\nf\r\n
        $1\r\n3\r\n
        > XPENDING s g
        *4\r\n:1\r\n$3\r\n3-0\r\n$3\r\n3-0\r\n*1\r\n*2\r\n$1\r\nb\r\n$1\r\n1\r\n
        > XPENDING s g IDLE 86400000 - + 9
        *0\r\n
        > XPENDING s g IDLE 1 - +
        -ERR syntax error\r\n
        > XPENDING s h
        -NOGROUP No such key 's' or consumer group 'h'\r\n
        """);

    [Fact]
    public void Pending_entries_are_claimed() => new CommandScript().Run(
        """
        > XADD s 1 f 1
        $3\r\n1-0\r\n
        > XADD s 2 f 2
        $3\r\n2-0\r\n
        > XADD s 3 f 3
        $3\r\n3-0\r\n
        > XGROUP CREATE s g 0
        +OK\r\n
        > XCLAIM s g c 0 1
        *0\r\n
        > XCLAIM s g c 0 1 2 3 FORCE JUSTID IDLE 172800000 LASTID 3
        *3\r\n$3\r\n1-0\r\n$3\r\n2-0\r\n$3\r\n3-0\r\n
        > XDEL s 2
        :1\r\n
        > XCLAIM s g b 86400000 1
        *1\r\n*2\r\n$3\r\n1-0\r\n*2\r\n$1\r\nf\r\n$1\r\n1\r\n
        > XCLAIM s g c 86400000 1
        *0\r\n
        > XAUTOCLAIM s g d 86400000 - COUNT 1
        *3\r\n$3\r\n3-0\r\n*0\r\n*1\r\n$3\r\n2-0\r\n
        > XAUTOCLAIM s g d 86400000 3
        *3\r\n$3\r\n0-0\r\n*1\r\n*2\r\n$3\r\n3-0\r\n*2\r\n$1\r\nf\r\n$1\r\n3\r\n*0\r\n
        > XPENDING s g
        *4\r\n:2\r\n$3\r\n1-0\r\n$3\r\n3-0\r\n*2\r\n*2\r\n$1\r\nb\r\n$1\r\n1\r\n*2\r\n$1\r\nd\r\n$1\r\n1\r\n
        > XINFO GROUPS s
        *1\r\n*12\r\n$4\r\nname\r\n$1\r\ng\r\n$9\r\nconsumers\r\n:3\r\n$7\r\npending\r\n:2\r\n$17\r\n
        last-delivered-id\r\n$3\r\n3-0\r\n$12\r\nentries-read\r\n$-1\r\n$3\r\nlag\r\n:0\r\n
        > XCLAIM s g c x 1
        -ERR Invalid min-idle-time argument for XCLAIM\r\n
        > XCLAIM s g c 0 1 IDLE x
        -ERR Invalid IDLE option argument for XCLAIM\r\n
        > XCLAIM s g c 0 1 TIME x
        -ERR Invalid TIME option argument for XCLAIM\r\n
        > XCLAIM s g c 0 1 RETRYCOUNT x
        -ERR Invalid RETRYCOUNT option argument for XCLAIM\r\n
        > XCLAIM s g c 0 1 FORCE 2
        -ERR Unrecognized XCLAIM option '2'\r\n
        > XAUTOCLAIM s g c x 0
        -ERR Invalid min-idle-time argument for XAUTOCLAIM\r\n
        > XAUTOCLAIM s g c 0 0 COUNT 0
        -ERR COUNT must be > 0\r\n
        > XAUTOCLAIM s g c 0 0 COUNT 576460752303423488
        -ERR COUNT must be > 0\r\n
        """);

    [Fact]
    public void In_resp3_reads_and_descriptions_are_maps()
    {
        using var store = new TestStore();
        store.Resp("HELLO", "3");
        CommandScript.Run(
            store,
            """
            > XADD s 1 f 1
            $3\r\n1-0\r\n
            > XGROUP CREATE s g 0
            +OK\r\n
            > XINFO GROUPS s
            *1\r\n%6\r\n$4\r\nname\r\n$1\r\ng\r\n$9\r\nconsumers\r\n:0\r\n$7\r\npending\r\n:0\r\n$17\r\n
            last-delivered-id\r\n$3\r\n0-0\r\n$12\r\nentries-read\r\n_\r\n$3\r\nlag\r\n:1\r\n
            > XREAD STREAMS s 0
            %1\r\n$1\r\ns\r\n*1\r\n*2\r\n$3\r\n1-0\r\n*2\r\n$1\r\nf\r\n$1\r\n1\r\n
            > XREADGROUP GROUP g c STREAMS s s > >
            %1\r\n$1\r\ns\r\n*1\r\n*2\r\n$3\r\n1-0\r\n*2\r\n$1\r\nf\r\n$1\r\n1\r\n
            > XREADGROUP GROUP g c STREAMS s >
            _\r\n
            > XPENDING s g IDLE 86400000 - + 1
            *0\r\n
            """);
    }
}
