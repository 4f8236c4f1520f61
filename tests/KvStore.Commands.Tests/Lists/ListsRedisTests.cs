namespace KvStore.Commands.Tests.Lists;

/// <summary>Replies recorded from redis-server 7.4, and from 7.0 for the lowest RANK of LPOS.</summary>
public sealed class ListsRedisTests
{
    [Fact]
    public void Elements_are_pushed_and_popped() => new CommandScript().Run(
        """
        > LPUSH l
        -ERR wrong number of arguments for 'lpush' command\r\n
        > LPUSHX l a
        :0\r\n
        > RPUSHX l a
        :0\r\n
        > LPUSH l b a
        :2\r\n
        > RPUSH l c d e
        :5\r\n
        > LPUSHX l 1
        :6\r\n
        > RPUSHX l 2 3
        :8\r\n
        > LRANGE l 0 -1
        *8\r\n$1\r\n1\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n$1\r\nd\r\n$1\r\ne\r\n$1\r\n2\r\n$1\r\n3\r\n
        > TYPE l
        +list\r\n
        > OBJECT ENCODING l
        $8\r\nlistpack\r\n
        > LPOP l
        $1\r\n1\r\n
        > RPOP l
        $1\r\n3\r\n
        > LPOP l 0
        *0\r\n
        > LPOP l -1
        -ERR value is out of range, must be positive\r\n
        > LPOP l x
        -ERR value is out of range, must be positive\r\n
        > LPOP l 1 2
        -ERR wrong number of arguments for 'lpop' command\r\n
        > RPOP l 2
        *2\r\n$1\r\n2\r\n$1\r\ne\r\n
        > LPOP l 99
        *4\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n$1\r\nd\r\n
        > EXISTS l
        :0\r\n
        > LPOP l
        $-1\r\n
        > RPOP l 0
        *-1\r\n
        > LLEN l
        :0\r\n
        """);

    [Fact]
    public void Indices_count_from_either_end() => new CommandScript().Run(
        """
        > LINDEX l x
        $-1\r\n
        > LSET l x v
        -ERR no such key\r\n
        > LRANGE l x 1
        -ERR value is not an integer or out of range\r\n
        > LTRIM l 0 1
        +OK\r\n
        > RPUSH l a b c d e
        :5\r\n
        > LINDEX l -5
        $1\r\na\r\n
        > LINDEX l -6
        $-1\r\n
        > LINDEX l 5
        $-1\r\n
        > LINDEX l x
        -ERR value is not an integer or out of range\r\n
        > LSET l -1 E
        +OK\r\n
        > LSET l 5 v
        -ERR index out of range\r\n
        > LRANGE l -99 1
        *2\r\n$1\r\na\r\n$1\r\nb\r\n
        > LRANGE l -99 -98
        *0\r\n
        > LRANGE l 3 9223372036854775807
        *2\r\n$1\r\nd\r\n$1\r\nE\r\n
        > LRANGE l 2 1
        *0\r\n
        > LTRIM l 1 -2
        +OK\r\n
        > LRANGE l 0 -1
        *3\r\n$1\r\nb\r\n$1\r\nc\r\n$1\r\nd\r\n
        > LTRIM l 3 -1
        +OK\r\n
        > EXISTS l
        :0\r\n
        > RPUSH l a
        :1\r\n
        > LTRIM l 1 0
        +OK\r\n
        > EXISTS l
        :0\r\n
        """);

    [Fact]
    public void Elements_are_found_by_value() => new CommandScript().Run(
        """
        > LINSERT l BEFORE a b
        :0\r\n
        > LINSERT l NEAR a b
        -ERR syntax error\r\n
        > LPOS l a
        $-1\r\n
        > LPOS l a COUNT 0
        *0\r\n
        > RPUSH l a b a c a
        :5\r\n
        > LINSERT l BEFORE z x
        :-1\r\n
        > LINSERT l BEFORE a 1
        :6\r\n
        > LINSERT l AFTER c 2
        :7\r\n
        > LPOS l a RANK 2
        :3\r\n
        > LPOS l a RANK -1 COUNT 2
        *2\r\n:6\r\n:3\r\n
        > LPOS l a COUNT 0 MAXLEN 4
        *2\r\n:1\r\n:3\r\n
        > LPOS l a RANK 4
        $-1\r\n
        > LPOS l a RANK -9223372036854775808
        :6\r\n
        > LPOS l a RANK 0
        -ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative 
        to start from the end of the list\r\n
        > LPOS l a COUNT -1
        -ERR COUNT can't be negative\r\n
        > LPOS l a MAXLEN x
        -ERR MAXLEN can't be negative\r\n
        > LPOS l a RANK
        -ERR syntax error\r\n
        > LREM l -2 a
        :2\r\n
        > LRANGE l 0 -1
        *5\r\n$1\r\n1\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n$1\r\n2\r\n
        > LREM l 0 a
        :1\r\n
        > LREM l x a
        -ERR value is not an integer or out of range\r\n
        """);

    [Fact]
    public void Elements_move_and_a_rotated_list_keeps_its_expiry() => new CommandScript().Run(
        """
        > LMOVE a b LEFT UP
        -ERR syntax error\r\n
        > RPOPLPUSH a b
        $-1\r\n
        > RPUSH a 1 2 3
        :3\r\n
        > LMOVE a b LEFT RIGHT
        $1\r\n1\r\n
        > RPOPLPUSH a b
        $1\r\n3\r\n
        > LRANGE b 0 -1
        *2\r\n$1\r\n3\r\n$1\r\n1\r\n
        > EXPIREAT a 9000000000
        :1\r\n
        > LMOVE a a LEFT RIGHT
        $1\r\n2\r\n
        > LMOVE a a LEFT LEFT
        $1\r\n2\r\n
        > EXPIRETIME a
        :9000000000\r\n
        > BLMOVE a b RIGHT RIGHT 0
        $1\r\n2\r\n
        > RPUSH a 4
        :1\r\n
        > EXPIRETIME a
        :-1\r\n
        > SET s v
        +OK\r\n
        > RPOPLPUSH a s
        -WRONGTYPE Operation against a key holding the wrong kind of value\r\n
        > RPOPLPUSH none s
        $-1\r\n
        > BRPOPLPUSH s a 0
        -WRONGTYPE Operation against a key holding the wrong kind of value\r\n
        > BRPOPLPUSH a b -1
        -ERR timeout is negative\r\n
        > LRANGE a 0 -1
        *1\r\n$1\r\n4\r\n
        """);

    [Fact]
    public void Pops_take_from_the_first_list_that_exists() => new CommandScript().Run(
        """
        > RPUSH b 1 2 3 4 5 6
        :6\r\n
        > SET s v
        +OK\r\n
        > LMPOP 0 b LEFT
        -ERR numkeys should be greater than 0\r\n
        > LMPOP 2 b LEFT
        -ERR syntax error\r\n
        > LMPOP 1 b UP
        -ERR syntax error\r\n
        > LMPOP 1 b LEFT COUNT 0
        -ERR count should be greater than 0\r\n
        > LMPOP 1 b LEFT COUNT 1 COUNT 1
        -ERR syntax error\r\n
        > LMPOP 1 a LEFT
        *-1\r\n
        > LMPOP 2 s b LEFT
        -WRONGTYPE Operation against a key holding the wrong kind of value\r\n
        > LMPOP 3 a b s RIGHT COUNT 2
        *2\r\n$1\r\nb\r\n*2\r\n$1\r\n6\r\n$1\r\n5\r\n
        > BLPOP a b 0
        *2\r\n$1\r\nb\r\n$1\r\n1\r\n
        > BRPOP a b 0.1
        *2\r\n$1\r\nb\r\n$1\r\n4\r\n
        > BLPOP b x
        -ERR timeout is not a float or out of range\r\n
        > BLMPOP x 0 b LEFT
        -ERR numkeys should be greater than 0\r\n
        > BLMPOP 0 2 a b LEFT COUNT 9
        *2\r\n$1\r\nb\r\n*2\r\n$1\r\n2\r\n$1\r\n3\r\n
        > MULTI
        +OK\r\n
        > BLPOP a 0
        +QUEUED\r\n
        > BLMPOP 0 1 a LEFT
        +QUEUED\r\n
        > BLMOVE a b LEFT LEFT 0
        +QUEUED\r\n
        > EXEC
        *3\r\n*-1\r\n*-1\r\n$-1\r\n
        """);

    [Fact]
    public void In_resp3_nothing_is_a_null()
    {
        using var store = new TestStore();
        store.Resp("HELLO", "3");
        CommandScript.Run(
            store,
            """
            > LPOP l
            _\r\n
            > LPOP l 1
            _\r\n
            > LINDEX l 0
            _\r\n
            > LPOS l a
            _\r\n
            > LMPOP 1 l LEFT
            _\r\n
            > RPOPLPUSH l m
            _\r\n
            > RPUSH l a b
            :2\r\n
            > BLPOP l 0
            *2\r\n$1\r\nl\r\n$1\r\na\r\n
            > LMPOP 1 l LEFT
            *2\r\n$1\r\nl\r\n*1\r\n$1\r\nb\r\n
            > MULTI
            +OK\r\n
            > BRPOP l 0
            +QUEUED\r\n
            > BRPOPLPUSH l m 0
            +QUEUED\r\n
            > EXEC
            *2\r\n_\r\n_\r\n
            """);
    }
}
