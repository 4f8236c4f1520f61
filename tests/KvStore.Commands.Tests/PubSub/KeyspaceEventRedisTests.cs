using System.Text;
using KvStore.Protocol.Text;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.PubSub;

/// <summary>
/// The events that redis-server 7.0.15 published, command by command, under <c>notify-keyspace-events EAmn</c>. Each
/// group of lines begins with no keys. One that has a command which the store lacks is passed over.
/// </summary>
public sealed class KeyspaceEventRedisTests
{
    private const string Events =
        """
        SET a 1 -> new a, set a
        SET a 2 -> set a
        SET a 3 EX 10 -> set a, expire a
        SET a 4 KEEPTTL -> set a
        SET a 5 XX GET -> set a
        SET a 6 NX ->
        GETSET a 7 -> set a
        GETSET b 7 -> keymiss b, new b, set b
        GETDEL b -> del b
        GETDEL b -> keymiss b

        MSET a 1 b 2 a 3 -> new a, set a, new b, set b, set a
        MGET a x y b -> keymiss x, keymiss y
        APPEND a x -> append a
        APPEND c x -> new c, append c
        STRLEN x -> keymiss x
        EXISTS a x -> keymiss x
        GET a ->
        GET x -> keymiss x
        TYPE x -> keymiss x
        TTL x -> keymiss x

        LPUSH l a b -> new l, lpush l
        RPUSH l c d e f g h -> rpush l
        LPUSHX x a ->
        RPUSHX l i -> rpush l
        LINSERT l AFTER a z -> linsert l
        LSET l 0 y -> lset l
        LREM l 0 z -> lrem l
        LREM l 0 z ->
        LTRIM l 0 -1 -> ltrim l
        LTRIM l 0 -2 -> ltrim l
        LPOP l -> lpop l
        RPOP l 0 ->
        LMOVE l l LEFT RIGHT -> rpush l, lpop l
        LMOVE l m RIGHT RIGHT -> new m, rpush m, rpop l
        RPOPLPUSH m n -> new n, lpush n, rpop m, del m
        RPOPLPUSH n n -> lpush n, rpop n
        BLMOVE n m LEFT LEFT 0 -> new m, lpush m, lpop n, del n
        BRPOP x m 0 -> rpop m, del m
        LMPOP 2 x l RIGHT COUNT 2 -> rpop l
        BLMPOP 0 1 l LEFT -> lpop l
        LRANGE x 0 -1 -> keymiss x
        COPY l m -> new m, copy_to m
        RENAME m n -> new n, rename_from m, rename_to n
        LTRIM n 1 0 -> ltrim n, del n
        LTRIM l 9 -1 -> ltrim l, del l

        INCR i -> new i, incrby i
        DECR i -> incrby i
        INCRBY i 3 -> incrby i
        DECRBY i 3 -> incrby i
        INCR i i ->

        SET a 1 -> new a, set a
        EXPIRE a 100 -> expire a
        EXPIRE a 100 NX ->
        PEXPIRE a 100000 -> expire a
        EXPIREAT a 9999999999 -> expire a
        INCR a -> incrby a
        PERSIST a -> persist a
        PERSIST a ->
        EXPIRE a -1 -> del a
        EXPIRE a 10 ->

        MSET a 1 b 2 -> new a, set a, new b, set b
        DEL a x b -> del a, del b
        DEL a ->

        MSET a 1 b 2 -> new a, set a, new b, set b
        UNLINK a x b -> del a, del b

        SETNX a 1 -> new a, set a
        SETNX a 1 ->
        SETEX a 10 1 -> set a, expire a
        PSETEX b 10000 1 -> new b, set b, expire b
        MSETNX a 1 c 1 ->
        MSETNX c 1 d 1 -> new c, set c, new d, set d

        SETRANGE a 1 x -> new a, setrange a
        SETRANGE a 1 y -> setrange a
        SETRANGE a 1 "" ->

        SETBIT a 1 1 -> new a, setbit a
        SETBIT a 1 1 ->
        SETBIT a 1 0 -> setbit a
        BITCOUNT x -> keymiss x
        BITFIELD a SET u8 0 5 -> setbit a
        BITFIELD a GET u8 0 ->
        BITFIELD b INCRBY u8 0 5 -> new b, setbit b
        BITOP NOT d a -> new d, set d

        INCRBYFLOAT f 1.5 -> new f, incrbyfloat f
        INCRBYFLOAT f 1.5 -> incrbyfloat f

        SET a 1 -> new a, set a
        GETEX a ->
        GETEX a EX 100 -> expire a
        GETEX a PERSIST -> persist a
        GETEX a PERSIST ->
        GETEX a EXAT 1 -> del a
        GETEX a -> keymiss a

        SET a 1 -> new a, set a
        SET b 2 -> new b, set b
        RENAME a b -> new b, rename_from a, rename_to b
        RENAME b b ->
        RENAME b c -> new c, rename_from b, rename_to c
        RENAMENX c d -> new d, rename_from c, rename_to d

        SET a 1 -> new a, set a
        COPY a b -> new b, copy_to b
        COPY a b ->
        COPY a b REPLACE -> new b, copy_to b

        SET a 1 -> new a, set a
        COPY a b DB 2 -> 2/new b, 2/copy_to b
        MOVE a 3 -> 3/new a, move_from a, 3/move_to a
        MOVE a 3 ->

        HSET h a 1 b 2 c 3 -> new h, hset h
        HSET h a 2 -> hset h
        HSETNX h a 3 ->
        HSETNX h d 3 -> hset h
        HMSET h a 1 e 1 -> hset h
        HINCRBY h a 1 -> hincrby h
        HDEL h a x -> hdel h
        HDEL h x ->
        HDEL h b c d e -> hdel h, del h
        HGET h a -> keymiss h

        ZADD z 1 a 2 b 3 c 4 d 5 e 6 f 7 g 8 h -> new z, zadd z
        ZADD z 1 a ->
        ZADD z INCR 1 h -> zincr z
        ZINCRBY z 0 h ->
        ZINCRBY n 1 a -> new n, zincr n
        ZREM n a -> zrem n, del n
        ZRANGE n 0 -1 -> keymiss n
        ZRANGESTORE n z 0 1 -> new n, zrangestore n
        ZUNIONSTORE n 1 z -> zunionstore n
        ZINTERSTORE n 2 n z -> zinterstore n
        ZDIFFSTORE n 2 n z -> del n
        ZREMRANGEBYRANK z 0 0 -> zremrangebyrank z
        ZREMRANGEBYSCORE z 2 2 -> zremrangebyscore z
        ZREMRANGEBYLEX z - [c -> zremrangebylex z
        ZPOPMIN z -> zpopmin z
        BZPOPMAX z 0 -> zpopmax z
        ZMPOP 1 z MAX COUNT 9 -> zpopmax z, del z

        HSET h a 1 -> new h, hset h
        HINCRBYFLOAT h a 1.5 -> hincrbyfloat h

        HSET h a 1 b 2 -> new h, hset h
        EXPIRE h 100 -> expire h
        PERSIST h -> persist h
        DEL h -> del h

        HSET h a 1 b 2 -> new h, hset h
        RENAME h g -> new g, rename_from h, rename_to g
        COPY g f -> new f, copy_to f
        SET g 1 -> set g

        SADD s a b c d -> new s, sadd s
        SADD s a ->
        SREM s a x -> srem s
        SMOVE s t b -> srem s, new t, sadd t
        SUNIONSTORE u s t -> new u, sunionstore u
        SDIFFSTORE u s t -> sdiffstore u
        SINTERSTORE u s t -> del u
        SMOVE t s b -> srem t, del t, sadd s
        SPOP s -> spop s
        SPOP s 5 -> spop s, del s

        SADD s 2 1 -> new s, sadd s
        SORT s ->
        SORT s STORE l -> new l, sortstore l
        SORT s STORE s -> sortstore s
        SORT s LIMIT 0 0 STORE l -> del l
        SORT s LIMIT 0 0 STORE l ->

        PFADD h a -> new h, pfadd h
        PFDEBUG TODENSE h ->
        PFADD h a ->
        PFCOUNT h ->
        PFMERGE g h -> new g, pfadd g

        XADD s 1 f v -> new s, xadd s
        XADD s MAXLEN 5 2 f v -> xadd s
        XADD s MAXLEN 2 3 f v -> xadd s, xtrim s
        XTRIM s MAXLEN 5 ->
        XTRIM s MAXLEN 1 -> xtrim s
        XSETID s 4 -> xsetid s
        XGROUP CREATE s g 0 -> xgroup-create s
        XGROUP CREATE t g 0 MKSTREAM -> new t, xgroup-create t
        XREADGROUP GROUP g c STREAMS s > -> xgroup-createconsumer s
        XREADGROUP GROUP g c STREAMS s 0 ->
        XCLAIM s g d 0 3 -> xgroup-createconsumer s
        XAUTOCLAIM s g e 0 - -> xgroup-createconsumer s
        XACK s g 3 ->
        XGROUP CREATECONSUMER s g f -> xgroup-createconsumer s
        XGROUP DELCONSUMER s g f -> xgroup-delconsumer s
        XGROUP DELCONSUMER s g f ->
        XGROUP SETID s g 0 -> xgroup-setid s
        XGROUP DESTROY s g -> xgroup-destroy s
        XDEL s 3 -> xdel s
        XDEL s 3 ->
        XADD u MAXLEN 0 1 f v -> new u, xadd u, xtrim u
        XLEN x -> keymiss x
        XREAD STREAMS s 0 ->
        DEL s -> del s

        MSET a 1 b 2 -> new a, set a, new b, set b
        FLUSHDB ->
        SET a 1 -> new a, set a
        FLUSHALL ->
        """;

    public static TheoryData<string> Groups => [.. Events.Split("\n\n").Where(IsKnown)];

    [Theory]
    [MemberData(nameof(Groups))]
    public void Commands_publish_what_they_publish_in_Redis(string group)
    {
        using var store = new TestStore();
        var listener = TestStore.Connect(9);
        store.SendAs(listener, "PSUBSCRIBE __keyevent@*\n");
        store.Notify("EAmn");
        foreach (var line in group.Split('\n'))
        {
            TextLine.TrySplit(Encoding.ASCII.GetBytes(line.Split(" ->")[0]), out var arguments).ShouldBeTrue();
            store.Resp([.. arguments.Select(Encoding.ASCII.GetString)]);
            Read(listener).ShouldBe(line.Split(" ->")[1].Trim(), line);
        }
    }

    // Of "pmessage __keyevent@* __keyevent@2__:set key" this is "2/set key"; database 0 is not named.
    private static string Read(ClientSession listener) => string.Join(", ", ((TestPushes)listener.Pushes!).Take()
        .Split('\n', StringSplitOptions.RemoveEmptyEntries)
        .Select(static line => line["pmessage __keyevent@* __keyevent@".Length..])
        .Select(static line => line.Replace("__:", "/", StringComparison.Ordinal))
        .Select(static line => line.StartsWith("0/", StringComparison.Ordinal) ? line[2..] : line));

    private static bool IsKnown(string group) => group.Split('\n')
        .Select(static line => Encoding.ASCII.GetBytes(line.Split(' ')[0]))
        .All(static name => StoreCommands.Table.Find(name) is not null);
}
