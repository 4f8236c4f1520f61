namespace KvStore.Commands.Tests.Streams;

/// <summary>Replies recorded from redis-server 7.4.</summary>
public sealed class StreamsRedisTests
{
    [Fact]
    public void Ids_only_grow() => new CommandScript().Run(
        """
        > XADD s 0-0 f v
        -ERR The ID specified in XADD must be greater than 0-0\r\n
        > XADD s 0-* f v
        $3\r\n0-1\r\n
        > XADD s 5 f v
        $3\r\n5-0\r\n
        > XADD s 5-* f v
        $3\r\n5-1\r\n
        > XADD s 5-1 f v
        -ERR The ID specified in XADD is equal or smaller than the target stream top item\r\n
        > XADD s 4-* f v
        -ERR The ID specified in XADD is equal or smaller than the target stream top item\r\n
        > XADD s 6-x f v
        -ERR Invalid stream ID specified as stream command argument\r\n
        > XADD s 6 f v g
        -ERR wrong number of arguments for 'xadd' command\r\n
        > XADD s 18446744073709551616 f v
        -ERR Invalid stream ID specified as stream command argument\r\n
        > XADD s 9000000000000-18446744073709551615 f v
        $34\r\n9000000000000-18446744073709551615\r\n
        > XADD s * f v
        $15\r\n9000000000001-0\r\n
        > XADD s 18446744073709551615-18446744073709551615 f v
        $41\r\n18446744073709551615-18446744073709551615\r\n
        > XADD s * f v
        -ERR The stream has exhausted the last possible ID, unable to add more items\r\n
        > XADD none NOMKSTREAM * f v
        $-1\r\n
        > XLEN s
        :6\r\n
        > TYPE s
        +stream\r\n
        > OBJECT ENCODING s
        $6\r\nstream\r\n
        > SET k v
        +OK\r\n
        > XADD k * f v
        -WRONGTYPE Operation against a key holding the wrong kind of value\r\n
        """);

    [Fact]
    public void Ranges_are_read_in_both_directions() => new CommandScript().Run(
        """
        > XADD s 1-1 a 1 b ""
        $3\r\n1-1\r\n
        > XADD s 1-2 a 2
        $3\r\n1-2\r\n
        > XADD s 3 a 3
        $3\r\n3-0\r\n
        > XRANGE s - +
        *3\r\n*2\r\n$3\r\n1-1\r\n*4\r\n$1\r\na\r\n$1\r\n1\r\n$1\r\nb\r\n$0\r\n\r\n*2\r\n$3\r\n1-2\r\n*2\r\n$1\r\na\r\n
        $1\r\n2\r\n*2\r\n$3\r\n3-0\r\n*2\r\n$1\r\na\r\n$1\r\n3\r\n
        > XRANGE s 1 1 COUNT 1
        *1\r\n*2\r\n$3\r\n1-1\r\n*4\r\n$1\r\na\r\n$1\r\n1\r\n$1\r\nb\r\n$0\r\n\r\n
        > XRANGE s (1-1 (3-0
        *1\r\n*2\r\n$3\r\n1-2\r\n*2\r\n$1\r\na\r\n$1\r\n2\r\n
        > XREVRANGE s + - COUNT 1
        *1\r\n*2\r\n$3\r\n3-0\r\n*2\r\n$1\r\na\r\n$1\r\n3\r\n
        > XRANGE s 3 1
        *0\r\n
        > XRANGE s - + COUNT 0
        *-1\r\n
        > XRANGE none - + COUNT 0
        *0\r\n
        > XRANGE s - (0-0
        -ERR invalid end ID for the interval\r\n
        > XRANGE s (18446744073709551615-18446744073709551615 +
        -ERR invalid start ID for the interval\r\n
        > XRANGE s - + COUNT
        -ERR syntax error\r\n
        > XREAD COUNT 1 STREAMS none s 0 1-1
        *1\r\n*2\r\n$1\r\ns\r\n*1\r\n*2\r\n$3\r\n1-2\r\n*2\r\n$1\r\na\r\n$1\r\n2\r\n
        > XREAD STREAMS s $
        *-1\r\n
        > XREAD STREAMS s t 0
        -ERR Unbalanced 'xread' list of streams: for each stream key an ID or '$' must be specified.\r\n
        > XREAD STREAMS s >
        -ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.\r\n
        > XREAD NOACK STREAMS s 0
        -ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.\r\n
        > XREAD GROUP g c STREAMS s 0
        -ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.\r\n
        > XREAD BLOCK -1 STREAMS s 0
        -ERR timeout is negative\r\n
        > XREAD BLOCK x STREAMS s 0
        -ERR timeout is not an integer or out of range\r\n
        """);

    [Fact]
    public void A_stream_outlasts_its_entries() => new CommandScript().Run(
        """
        > XADD s 1 f v
        $3\r\n1-0\r\n
        > XADD s 2 f v
        $3\r\n2-0\r\n
        > EXPIREAT s 9000000000
        :1\r\n
        > XDEL s 2 x
        -ERR Invalid stream ID specified as stream command argument\r\n
        > XDEL s 2 2 7
        :1\r\n
        > XADD s 2 f v
        -ERR The ID specified in XADD is equal or smaller than the target stream top item\r\n
        > XTRIM s MAXLEN 0
        :1\r\n
        > EXPIRETIME s
        :9000000000\r\n
        > XINFO STREAM s
        *20\r\n$6\r\nlength\r\n:0\r\n$15\r\nradix-tree-keys\r\n:0\r\n$16\r\nradix-tree-nodes\r\n:1\r\n$17\r\n
        last-generated-id\r\n$3\r\n2-0\r\n$20\r\nmax-deleted-entry-id\r\n$3\r\n2-0\r\n$13\r\nentries-added\r\n:2\r\n
        $23\r\nrecorded-first-entry-id\r\n$3\r\n0-0\r\n$6\r\ngroups\r\n:0\r\n$11\r\nfirst-entry\r\n$-1\r\n$10\r\n
        last-entry\r\n$-1\r\n
        > XADD t MAXLEN 0 5 f v
        $3\r\n5-0\r\n
        > XADD t 5 f v
        -ERR The ID specified in XADD is equal or smaller than the target stream top item\r\n
        > XSETID t 1 ENTRIESADDED 7 MAXDELETEDID 0-5
        +OK\r\n
        > XINFO STREAM t FULL
        *18\r\n$6\r\nlength\r\n:0\r\n$15\r\nradix-tree-keys\r\n:0\r\n$16\r\nradix-tree-nodes\r\n:1\r\n$17\r\n
        last-generated-id\r\n$3\r\n1-0\r\n$20\r\nmax-deleted-entry-id\r\n$3\r\n0-5\r\n$13\r\nentries-added\r\n:7\r\n
        $23\r\nrecorded-first-entry-id\r\n$3\r\n0-0\r\n$7\r\nentries\r\n*0\r\n$6\r\ngroups\r\n*0\r\n
        > XADD t 2 f v
        $3\r\n2-0\r\n
        > XSETID t 1
        -ERR The ID specified in XSETID is smaller than the target stream top item\r\n
        > XSETID t 2 ENTRIESADDED 0
        -ERR The entries_added specified in XSETID is smaller than the target stream length\r\n
        > XSETID t 2 ENTRIESADDED -1
        -ERR entries_added must be positive\r\n
        > XSETID t 2 MAXDELETEDID 3
        -ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id\r\n
        > XSETID none 1
        -ERR no such key\r\n
        > XDEL t 2
        :1\r\n
        > EXISTS s t
        :2\r\n
        """);

    [Fact]
    public void Approximate_trimming_removes_whole_nodes_within_the_limit() => new CommandScript().Run(
        """
        > CONFIG SET stream-node-max-entries 3
        +OK\r\n
        > XADD s 1 f v
        $3\r\n1-0\r\n
        > XADD s 2 f v
        $3\r\n2-0\r\n
        > XADD s 3 f v
        $3\r\n3-0\r\n
        > XADD s 4 f v
        $3\r\n4-0\r\n
        > XADD s 5 f v
        $3\r\n5-0\r\n
        > XADD s 6 f v
        $3\r\n6-0\r\n
        > XADD s 7 f v
        $3\r\n7-0\r\n
        > XADD s 8 f v
        $3\r\n8-0\r\n
        > XADD s 9 f v
        $3\r\n9-0\r\n
        > XADD s 10 f v
        $4\r\n10-0\r\n
        > XTRIM s MAXLEN ~ 8
        :0\r\n
        > XTRIM s MAXLEN = 9
        :1\r\n
        > XTRIM s MAXLEN ~ 0 LIMIT 1
        :0\r\n
        > XTRIM s MAXLEN ~ 0 LIMIT 4
        :2\r\n
        > XTRIM s MINID ~ 9
        :3\r\n
        > XADD s MAXLEN ~ 1 11 f v
        $4\r\n11-0\r\n
        > XLEN s
        :2\r\n
        > XTRIM s MINID ~ 12 LIMIT 0
        :2\r\n
        > XTRIM s MAXLEN 1 LIMIT 1
        -ERR syntax error, LIMIT cannot be used without the special ~ option\r\n
        > XTRIM s LIMIT 1
        -ERR syntax error, LIMIT cannot be used without specifying a trimming strategy\r\n
        > XTRIM s LIMIT 0
        -ERR syntax error, XTRIM must be called with a trimming strategy\r\n
        > XTRIM s MAXLEN -1
        -ERR The MAXLEN argument must be >= 0.\r\n
        > XTRIM s MAXLEN ~ 1 LIMIT -1
        -ERR The LIMIT argument must be >= 0.\r\n
        > XTRIM s MAXLEN 1 MINID 1
        -ERR syntax error, MAXLEN and MINID options at the same time are not compatible\r\n
        > XTRIM s MAXLEN ~
        -ERR value is not an integer or out of range\r\n
        > XTRIM s MAXLEN 1 x
        -ERR syntax error\r\n
        > CONFIG SET stream-node-max-entries 100
        +OK\r\n
        """);
}
