namespace KvStore.Commands.Tests.TimeSeries;

public sealed class SeriesRedisTests : SeriesSpec
{
    private const string Recorded = """
        > TS.CREATE a LABELS room 1 kind t
        +OK
        > TS.CREATE a
        -ERR TSDB: key already exists
        > TS.CREATE x RETENTION -1
        -TSDB: Couldn't parse RETENTION
        > TS.CREATE x DUPLICATE_POLICY most
        -ERR TSDB: Unknown DUPLICATE_POLICY
        > TS.MADD a 10 1 a 15 0.25 a 40 1e15 a 25 nan x 1 1 a -1 1 a 1 inf
        *7 :10 :15 :40 :25 -ERR TSDB: the key is not a TSDB key -ERR TSDB: invalid timestamp, must be a nonnegative
        integer -ERR TSDB: invalid value
        > TS.ADD a 10 2
        -ERR TSDB: Error at upsert, update is not supported when DUPLICATE_POLICY is set to BLOCK mode, or either
        current or new value is NaN and DUPLICATE_POLICY is MAX/MIN/SUM
        > TS.ADD a 40 3 ON_DUPLICATE min
        :40
        > TS.ADD b 10 5 DUPLICATE_POLICY last IGNORE 5 1 RETENTION 100 LABELS kind t
        :10
        > TS.ADD b 12 5.5
        :10
        > TS.INCRBY b 2 TIMESTAMP 30
        :30
        > TS.DECRBY b 1 TIMESTAMP 29
        -TSDB: timestamp must be equal to or higher than the maximum existing timestamp
        > TS.GET x
        -ERR TSDB: the key does not exist
        > TS.RANGE a - +
        *4 *2 :10 +1 *2 :15 +2.5E-1 *2 :25 +NaN *2 :40 +3
        > TS.REVRANGE a - 30 COUNT 2 FILTER_BY_VALUE 0 5
        *2 *2 :15 +2.5E-1 *2 :10 +1
        > TS.RANGE a - + FILTER_BY_TS 40 10 11
        *2 *2 :10 +1 *2 :40 +3
        > TS.RANGE a - + AGGREGATION sum,last,countnan 10 EMPTY
        *4 *4 :10 +1.25 +2.5E-1 +0 *4 :20 +0 +2.5E-1 +1 *4 :30 +0 +2.5E-1 +0 *4 :40 +3 +3 +0
        > TS.RANGE a 11 38 ALIGN - AGGREGATION twa 10 BUCKETTIMESTAMP mid EMPTY
        *3 *2 :16 +5.5E-1 *2 :26 +1.46 *2 :36 +2.3949999999999996
        > TS.REVRANGE a - + ALIGN 3 AGGREGATION std.s,first,twa 20
        *2 *4 :23 +0 +3 +2.065 *4 :3 +5.303300858899106E-1 +2.5E-1 +6.649999999999999E-1
        > TS.RANGE a - + AGGREGATION median 10
        -ERR TSDB: Unknown aggregation type
        > TS.QUERYINDEX kind=(t,u) room=
        *1 $1 b
        > TS.QUERYINDEX room!=
        -ERR TSDB: please provide at least one matcher
        > TS.MGET SELECTED_LABELS room FILTER kind=t
        *2 *3 $1 a *1 *2 $4 room $1 1 *2 :40 +3 *3 $1 b *1 *2 $4 room $-1 *2 :30 +7
        > TS.MRANGE - + WITHLABELS AGGREGATION max 100 FILTER room=1
        *1 *3 $1 a *2 *2 $4 room $1 1 *2 $4 kind $1 t *1 *2 :0 +3
        > TS.MREVRANGE - + COUNT 3 WITHLABELS FILTER kind=t GROUPBY kind REDUCE sum
        *1 *3 $6 kind=t *3 *2 $4 kind $1 t *2 $11 __reducer__ $3 sum *2 $10 __source__ $3 a,b *3 *2 :40 +3 *2 :30 +7
        *2 :25 +NaN
        > TS.ADD b 200 1
        :200
        > TS.ADD b 99 1
        -ERR TSDB: Timestamp is older than retention
        > TS.RANGE b - +
        *1 *2 :200 +1
        > TS.CREATE d
        +OK
        > TS.CREATERULE b d AGGREGATION avg 10 5
        +OK
        > TS.CREATERULE a d AGGREGATION avg 10
        -ERR TSDB: the destination key already has a src rule
        > TS.MADD b 210 1 b 211 2 b 220 7 b 230 9 b 212 6
        *5 :210 :210 :220 :230 :212
        > TS.RANGE d - + LATEST
        *3 *2 :205 +3.5 *2 :215 +7 *2 :225 +9
        > TS.DEL b 226 300
        :1
        > TS.RANGE d - +
        *1 *2 :205 +3.5
        > TS.GET d LATEST
        *2 :215 +7
        > TS.DELETERULE b d
        +OK
        > TS.DELETERULE b d
        -ERR TSDB: compaction rule does not exist
        > HELLO 3
        > TS.RANGE a - 20
        *2 *2 :10 ,1 *2 :15 ,0.25
        > TS.QUERYINDEX kind=t
        ~2 $1 a $1 b
        > TS.MGET WITHLABELS FILTER room=1
        %1 $1 a *2 %2 $4 room $1 1 $4 kind $1 t *2 :40 ,3
        > TS.MRANGE - 10 AGGREGATION max 100 FILTER room=1
        %1 $1 a *3 %0 %1 $11 aggregators *1 $3 max *1 *2 :0 ,1
        > TS.MRANGE - 10 WITHLABELS FILTER kind=t GROUPBY kind REDUCE count
        %1 $6 kind=t *4 %1 $4 kind $1 t %1 $8 reducers *1 $5 count %1 $7 sources *2 $1 a $1 b *1 *2 :10 ,1
        """;

    [Fact]
    public void The_replies_are_those_of_Redis_8_8()
    {
        foreach (var lines in Recorded.Split("> ")[1..].Select(static exchange => exchange.Trim().Split('\n')))
        {
            var reply = Ask(lines[0]);
            if (lines.Length > 1)
                reply.ShouldBe(string.Join(' ', lines[1..]), lines[0]);
        }
    }
}
