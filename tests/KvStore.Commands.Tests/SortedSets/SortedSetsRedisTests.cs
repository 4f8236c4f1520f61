namespace KvStore.Commands.Tests.SortedSets;

/// <summary>Replies recorded from redis-server 7.4.</summary>
public sealed class SortedSetsRedisTests
{
    [Fact]
    public void Members_are_added_changed_and_removed() => new CommandScript().Run(
        """
        > ZADD z 1 a 2 b 3 a
        :2\r\n
        > ZADD z 1 a 2
        -ERR syntax error\r\n
        > ZADD z NX CH
        -ERR syntax error\r\n
        > ZADD z 9 new x b
        -ERR value is not a valid float\r\n
        > ZADD z NX XX 1 a
        -ERR XX and NX options at the same time are not compatible\r\n
        > ZADD z GT LT 1 a
        -ERR GT, LT, and/or NX options at the same time are not compatible\r\n
        > ZADD z NX GT 1 a
        -ERR GT, LT, and/or NX options at the same time are not compatible\r\n
        > ZADD z INCR 1 a 2 b
        -ERR INCR option supports a single increment-element pair\r\n
        > ZADD none XX 1 a
        :0\r\n
        > EXISTS none
        :0\r\n
        > ZADD z NX 7 a 7 c
        :1\r\n
        > ZADD z XX CH 3 a 4 b 5 d
        :1\r\n
        > ZADD z GT CH 1 a 5 b 1 e
        :2\r\n
        > ZADD z LT INCR 1 a
        $-1\r\n
        > ZADD z LT INCR -1 a
        $1\r\n2\r\n
        > ZINCRBY z inf a
        $3\r\ninf\r\n
        > ZINCRBY z -inf a
        -ERR resulting score is not a number (NaN)\r\n
        > ZINCRBY z nx a
        -ERR syntax error\r\n
        > ZMSCORE z a new b
        *3\r\n$3\r\ninf\r\n$-1\r\n$1\r\n5\r\n
        > ZRANK z b
        :1\r\n
        > ZREVRANK z b
        :2\r\n
        > ZRANK z none
        $-1\r\n
        > TYPE z
        +zset\r\n
        > OBJECT ENCODING z
        $8\r\nlistpack\r\n
        > ZREM z a b none
        :2\r\n
        > ZCARD z
        :2\r\n
        > ZREM z c e
        :2\r\n
        > EXISTS z
        :0\r\n
        > SET s v
        +OK\r\n
        > ZADD s x a
        -ERR value is not a valid float\r\n
        > ZADD s XX 1 a
        -WRONGTYPE Operation against a key holding the wrong kind of value\r\n
        > ZSCORE s a
        -WRONGTYPE Operation against a key holding the wrong kind of value\r\n
        """);

    [Fact]
    public void Scores_are_read_and_printed_as_in_C() => new CommandScript().Run(
        """
        > ZINCRBY z 0.1 m0
        $3\r\n0.1\r\n
        > ZINCRBY z -0 m1
        $2\r\n-0\r\n
        > ZINCRBY z +5. m2
        $1\r\n5\r\n
        > ZINCRBY z .5e1 m3
        $1\r\n5\r\n
        > ZINCRBY z 1e-4 m4
        $6\r\n0.0001\r\n
        > ZINCRBY z 1e-5 m5
        $7\r\n0.00001\r\n
        > ZINCRBY z 99999999999999984 m6
        $17\r\n99999999999999984\r\n
        > ZINCRBY z 1e17 m7
        $18\r\n100000000000000000\r\n
        > ZINCRBY z -1.5e300 m8
        $9\r\n-1.5e+300\r\n
        > ZINCRBY z 4.9e-324 m9
        $6\r\n5e-324\r\n
        > ZINCRBY z 1e-400 m10
        -ERR value is not a valid float\r\n
        > ZINCRBY z 0e-400 m11
        $1\r\n0\r\n
        > ZINCRBY z 1e309 m12
        -ERR value is not a valid float\r\n
        > ZINCRBY z -Infinity m13
        $4\r\n-inf\r\n
        > ZINCRBY z nan m14
        -ERR value is not a valid float\r\n
        > ZINCRBY z "" m15
        -ERR value is not a valid float\r\n
        > ZINCRBY z " 1" m16
        -ERR value is not a valid float\r\n
        > ZINCRBY z 1e m17
        -ERR value is not a valid float\r\n
        > ZINCRBY z 0x1.8p1 m18
        $1\r\n3\r\n
        > ZINCRBY z 0x1.00000000000008 m19
        $1\r\n1\r\n
        > ZINCRBY z 0x1.00000000000008000001 m20
        $18\r\n1.0000000000000002\r\n
        > ZINCRBY z 0x1.8p-1074 m21
        $6\r\n1e-323\r\n
        > ZINCRBY z 0x1p-1075 m22
        -ERR value is not a valid float\r\n
        > ZINCRBY z 0x1p1024 m23
        -ERR value is not a valid float\r\n
        > ZINCRBY z 0x m24
        -ERR value is not a valid float\r\n
        > ZADD zero 0 a -0 b 0 c
        :3\r\n
        > ZRANGE zero 0 -0 BYSCORE WITHSCORES
        *6\r\n$1\r\na\r\n$1\r\n0\r\n$1\r\nb\r\n$1\r\n0\r\n$1\r\nc\r\n$1\r\n0\r\n
        > ZCOUNT zero ( 1e999
        :0\r\n
        > ZCOUNT zero " 0" ""
        :3\r\n
        """);

    [Fact]
    public void Ranges_are_by_rank_score_or_name() => new CommandScript().Run(
        """
        > ZADD z 1 a 2 b 2 c 3 d inf e
        :5\r\n
        > ZRANGE z -100 1
        *2\r\n$1\r\na\r\n$1\r\nb\r\n
        > ZRANGE z 0 -100
        *0\r\n
        > ZREVRANGE z 1 2 WITHSCORES
        *4\r\n$1\r\nd\r\n$1\r\n3\r\n$1\r\nc\r\n$1\r\n2\r\n
        > ZRANGE z 0 0 LIMIT 1 1
        -ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX\r\n
        > ZRANGE z 0 0 LIMIT 1 -1
        *1\r\n$1\r\na\r\n
        > ZRANGE z 0 0 REV REV
        -ERR syntax error\r\n
        > ZRANGEBYSCORE z (1 (inf
        *3\r\n$1\r\nb\r\n$1\r\nc\r\n$1\r\nd\r\n
        > ZREVRANGEBYSCORE z inf 2 LIMIT 1 2
        *2\r\n$1\r\nd\r\n$1\r\nc\r\n
        > ZRANGEBYSCORE z 1 3 LIMIT -1 2
        *0\r\n
        > ZRANGEBYSCORE z 1 x
        -ERR min or max is not a float\r\n
        > ZCOUNT z 3 1
        :0\r\n
        > ZRANGEBYLEX z (a [c
        *2\r\n$1\r\nb\r\n$1\r\nc\r\n
        > ZRANGE z + - BYLEX WITHSCORES
        -ERR syntax error, WITHSCORES not supported in combination with BYLEX\r\n
        > ZADD n 0 a 0 b 0 c 0 d
        :4\r\n
        > ZRANGE n (d - BYLEX REV LIMIT 1 -1
        *2\r\n$1\r\nb\r\n$1\r\na\r\n
        > ZLEXCOUNT n [b +
        :3\r\n
        > ZLEXCOUNT n b +
        -ERR min or max not valid string range item\r\n
        > ZREMRANGEBYLEX n - (b
        :1\r\n
        > ZRANGESTORE n z 2 3 BYSCORE
        :3\r\n
        > ZREMRANGEBYSCORE n (2 inf
        :1\r\n
        > ZREMRANGEBYRANK n -1 -1
        :1\r\n
        > ZRANGE n 0 -1 WITHSCORES
        *2\r\n$1\r\nb\r\n$1\r\n2\r\n
        > ZRANGESTORE n none 0 -1
        :0\r\n
        > EXISTS n
        :0\r\n
        > ZSCAN z 0 MATCH [ae]
        *2\r\n$1\r\n0\r\n*4\r\n$1\r\na\r\n$1\r\n1\r\n$1\r\ne\r\n$3\r\ninf\r\n
        """);

    [Fact]
    public void Sorted_sets_and_sets_are_combined() => new CommandScript().Run(
        """
        > ZADD x 1 a 2 b inf c
        :3\r\n
        > ZADD y 10 b -inf c 30 d
        :3\r\n
        > SADD s a b
        :2\r\n
        > ZUNION 2 x y WITHSCORES
        *8\r\n$1\r\nc\r\n$1\r\n0\r\n$1\r\na\r\n$1\r\n1\r\n$1\r\nb\r\n$2\r\n12\r\n$1\r\nd\r\n$2\r\n30\r\n
        > ZINTER 3 x y s WEIGHTS 2 1 100 WITHSCORES
        *2\r\n$1\r\nb\r\n$3\r\n114\r\n
        > ZINTER 2 x y WEIGHTS 1 0 AGGREGATE MIN WITHSCORES
        *4\r\n$1\r\nb\r\n$1\r\n0\r\n$1\r\nc\r\n$3\r\ninf\r\n
        > ZDIFF 2 x s
        *1\r\n$1\r\nc\r\n
        > ZDIFF 2 s y WITHSCORES
        *2\r\n$1\r\na\r\n$1\r\n1\r\n
        > ZINTERCARD 2 x y LIMIT 1
        :1\r\n
        > ZINTERCARD 2 x y LIMIT -1
        -ERR LIMIT can't be negative\r\n
        > ZUNION 0 x
        -ERR at least 1 input key is needed for 'zunion' command\r\n
        > ZUNION 2 x
        -ERR syntax error\r\n
        > ZUNION 1 x WEIGHTS nan
        -ERR weight value is not a float\r\n
        > ZDIFF 1 x AGGREGATE MIN
        -ERR syntax error\r\n
        > SET t v EX 100
        +OK\r\n
        > ZUNION 1 t nonsense
        -WRONGTYPE Operation against a key holding the wrong kind of value\r\n
        > ZUNIONSTORE t 2 x s AGGREGATE MAX
        :3\r\n
        > TTL t
        :-1\r\n
        > ZINTERSTORE x 2 x s
        :2\r\n
        > ZRANGE x 0 -1 WITHSCORES
        *4\r\n$1\r\na\r\n$1\r\n2\r\n$1\r\nb\r\n$1\r\n3\r\n
        > ZDIFFSTORE x 2 x x
        :0\r\n
        > EXISTS x
        :0\r\n
        """);

    [Fact]
    public void Members_are_popped() => new CommandScript().Run(
        """
        > ZADD z 1 a 2 b 3 c 4 d 5 e 6 f 7 g
        :7\r\n
        > ZPOPMIN z
        *2\r\n$1\r\na\r\n$1\r\n1\r\n
        > ZPOPMAX z 2
        *4\r\n$1\r\ng\r\n$1\r\n7\r\n$1\r\nf\r\n$1\r\n6\r\n
        > ZPOPMIN z 0
        *0\r\n
        > ZPOPMIN z -1
        -ERR value is out of range, must be positive\r\n
        > ZPOPMIN z 1 1
        -ERR syntax error\r\n
        > ZPOPMIN none
        *0\r\n
        > ZMPOP 2 none z MAX
        *2\r\n$1\r\nz\r\n*1\r\n*2\r\n$1\r\ne\r\n$1\r\n5\r\n
        > ZMPOP 1 none MIN
        *-1\r\n
        > ZMPOP 0 z MIN
        -ERR numkeys should be greater than 0\r\n
        > ZMPOP 2 z MIN
        -ERR syntax error\r\n
        > ZMPOP 1 z MIN COUNT 0
        -ERR count should be greater than 0\r\n
        > ZMPOP 1 z MIN COUNT 1 COUNT 1
        -ERR syntax error\r\n
        > BZPOPMIN none z 0
        *3\r\n$1\r\nz\r\n$1\r\nb\r\n$1\r\n2\r\n
        > BZPOPMAX z -1
        -ERR timeout is negative\r\n
        > BZMPOP 0 1 z MAX COUNT 9
        *2\r\n$1\r\nz\r\n*2\r\n*2\r\n$1\r\nd\r\n$1\r\n4\r\n*2\r\n$1\r\nc\r\n$1\r\n3\r\n
        > EXISTS z
        :0\r\n
        > MULTI
        +OK\r\n
        > BZPOPMIN z 0
        +QUEUED\r\n
        > BZMPOP 0 1 z MIN
        +QUEUED\r\n
        > EXEC
        *2\r\n*-1\r\n*-1\r\n
        """);

    [Fact]
    public void In_RESP3_scores_are_doubles_and_come_in_pairs() => RunInResp3(
        """
        > ZADD z 1.5 a 2 b 3 c inf d
        :4\r\n
        > ZMSCORE z a none
        *2\r\n,1.5\r\n_\r\n
        > ZRANGE z 0 1 WITHSCORES
        *2\r\n*2\r\n$1\r\na\r\n,1.5\r\n*2\r\n$1\r\nb\r\n,2\r\n
        > ZPOPMAX z
        *2\r\n$1\r\nd\r\n,inf\r\n
        > ZPOPMAX z 1
        *1\r\n*2\r\n$1\r\nc\r\n,3\r\n
        > BZPOPMIN z 0
        *3\r\n$1\r\nz\r\n$1\r\na\r\n,1.5\r\n
        > ZUNION 1 z WITHSCORES
        *1\r\n*2\r\n$1\r\nb\r\n,2\r\n
        > ZRANDMEMBER z -2 WITHSCORES
        *2\r\n*2\r\n$1\r\nb\r\n,2\r\n*2\r\n$1\r\nb\r\n,2\r\n
        > ZSCAN z 0
        *2\r\n$1\r\n0\r\n*2\r\n$1\r\nb\r\n$1\r\n2\r\n
        > ZMPOP 1 none MIN
        _\r\n
        """);

    private static void RunInResp3(string script)
    {
        using var store = new TestStore();
        store.Resp("HELLO", "3");
        CommandScript.Run(store, script);
    }
}
