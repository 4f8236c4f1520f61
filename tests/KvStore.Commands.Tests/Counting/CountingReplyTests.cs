namespace KvStore.Commands.Tests.Counting;

/// <summary>Replies as recorded from Redis 8.8.</summary>
public sealed class CountingReplyTests : CountingSpec
{
    [Theory]
    [InlineData("CMS.QUERY k a bb ccccc d; CMS.INFO k; TYPE k",
        "*4 :6 :2 :1 :1 *6 +width :3 +depth :2 +count :8 +CMSk-TYPE")]
    [InlineData("HELLO 3; CMS.INFO k", "%3 +width :3 +depth :2 +count :8")]
    [InlineData("CMS.INITBYPROB o 0.001 0.01; CMS.INFO o; CMS.MERGE k 1 o",
        "+OK *6 +width :2000 +depth :7 +count :0 -CMS: width/depth is not equal")]
    [InlineData("CMS.INCRBY k a 4294967295 a 1; CMS.QUERY k a",
        "*2 -CMS: INCRBY overflow -CMS: INCRBY overflow *1 :4294967295")]
    [InlineData("CMS.INCRBY k a 1 b -1; CMS.INCRBY k a x; CMS.QUERY k a",
        "-CMS: Number cannot be negative -CMS: Cannot parse number *1 :6")]
    [InlineData("CMS.INCRBY k a 1 b; CMS.QUERY o a",
        "-ERR wrong number of arguments for 'cms.incrby' command -CMS: key does not exist")]
    [InlineData("CMS.MERGE k 2 k k WEIGHTS 3 -1; CMS.QUERY k a; CMS.INFO k",
        "+OK *1 :12 *6 +width :3 +depth :2 +count :16")]
    [InlineData("CMS.INITBYDIM o 3 2; CMS.MERGE k 1 o; CMS.QUERY k a", "+OK +OK *1 :0")]
    [InlineData("CMS.MERGE k 1 k WEIGHTS -1; CMS.MERGE k 1 k WEIGHTS x; CMS.QUERY k a",
        "-CMS: MERGE overflow -CMS: invalid weight value *1 :6")]
    [InlineData("CMS.MERGE k x k; CMS.MERGE k 0 k; CMS.MERGE k 2 k; CMS.MERGE k 1 k WEIGHTS",
        "-CMS: invalid numkeys -CMS: Number of keys must be positive -CMS: wrong number of keys -CMS: wrong "
        + "number of keys/weights")]
    [InlineData("CMS.INITBYDIM k 1 1; CMS.INITBYDIM o 0 1; CMS.INITBYDIM o 1 x",
        "-CMS: key already exists -CMS: invalid width -CMS: invalid depth")]
    [InlineData("CMS.INITBYPROB o 1 0.5; CMS.INITBYPROB o 0.5 0",
        "-CMS: invalid overestimation value -CMS: invalid prob value")]
    [InlineData("CMS.INITBYDIM o 1000000000 1000000000; CMS.INITBYDIM o 100000000000000 100000000000000",
        "-CMS: Insufficient memory to create the key -CMS: invalid init arguments")]
    [InlineData("TOPK.ADD k a", "-WRONGTYPE Operation against a key holding the wrong kind of value")]
    public void A_count_min_sketch_replies_as_in_Redis(string commands, string replies) =>
        ShouldReply("CMS.INITBYDIM k 3 2; CMS.INCRBY k a 5 bb 2 ccccc 1", commands, replies);

    [Theory]
    [InlineData("TOPK.INCRBY k 42 8 xyzzy 4; TOPK.COUNT k bar 42 4; TOPK.LIST k withc; TYPE k",
        "*2 $-1 $3 bar *3 :3 :10 :0 *6 $2 42 :10 $3 baz :6 $5 xyzzy :4 +TopK-TYPE")]
    [InlineData("HELLO 3; TOPK.QUERY k bar x; TOPK.ADD k bar; TOPK.INFO k",
        "*2 #t #f *1 _ %4 +k :3 +width :10 +depth :3 +decay ,1")]
    [InlineData("TOPK.RESERVE o 3 99 3 1; TOPK.ADD o a b c d e f; TOPK.LIST o",
        "+OK *6 $-1 $-1 $-1 $1 a $1 c $1 d *3 $1 e $1 f $1 b")]
    [InlineData("TOPK.RESERVE o 2; TOPK.INCRBY o a 0; TOPK.QUERY o a; TOPK.LIST o; TOPK.INFO o",
        "+OK *1 $-1 *1 :1 *0 *8 +k :2 +width :8 +depth :7 +decay $3 0.9")]
    [InlineData("TOPK.INCRBY k bar 1 bar 100001; TOPK.COUNT k bar",
        "*2 $-1 -TopK: increment must be an integer greater or equal to 0                            and "
        + "smaller or equal to 100,000 *1 :4")]
    [InlineData("TOPK.LIST k x; TOPK.LIST o; TOPK.RESERVE k 1; TOPK.RESERVE o 1 1",
        "-WITHCOUNT keyword expected -TopK: key does not exist -TopK: key already exists -ERR wrong number of"
        + " arguments for 'topk.reserve' command")]
    [InlineData("TOPK.RESERVE o 0; TOPK.RESERVE o 1 4294967296 1 1; TOPK.RESERVE o 1 1 0 1; TOPK.RESERVE o 1 1 1 0",
        "-TopK: invalid k -TopK: invalid width -TopK: invalid depth -TopK: invalid decay value. must be '<= "
        + "1' & '> 0'")]
    [InlineData("TOPK.RESERVE o 3 2000000000 200000000 1", "-ERR Insufficient memory to create topk data structure")]
    [InlineData("TDIGEST.CREATE k", "-WRONGTYPE Operation against a key holding the wrong kind of value")]
    public void A_top_k_sketch_replies_as_in_Redis(string commands, string replies) =>
        ShouldReply("TOPK.RESERVE k 3 10 3 1; TOPK.INCRBY k bar 3 baz 6 42 2", commands, replies);

    [Theory]
    [InlineData("TDIGEST.INFO k; TYPE k",
        "*18 +Compression :100 +Capacity :610 +Merged nodes :0 +Unmerged nodes :5 +Merged weight :0 +Unmerged"
        + " weight :5 +Observations :5 +Total compressions :0 +Memory usage :9840 +TDIS-TYPE")]
    [InlineData("HELLO 3; TDIGEST.MIN k; TDIGEST.MAX k; TDIGEST.QUANTILE k 0 0.3 0.5 1; TDIGEST.CDF k -1 0 15 20 41",
        ",0 ,40 *4 ,0 ,10 ,20 ,40 *5 ,0 ,0.1 ,0.4 ,0.6 ,1")]
    [InlineData("TDIGEST.RANK k -1 0 15 20 40 41; TDIGEST.REVRANK k -1 0 15 20 40 41",
        "*6 :-1 :0 :2 :3 :4 :5 *6 :5 :4 :3 :2 :0 :-1")]
    [InlineData("TDIGEST.BYRANK k 0 1 5; TDIGEST.BYREVRANK k 0 3 5; TDIGEST.TRIMMED_MEAN k 0.2 0.6",
        "*3 $1 0 $2 10 $3 inf *3 $2 40 $2 10 $4 -inf $2 15")]
    [InlineData("TDIGEST.RESET k; TDIGEST.MIN k; TDIGEST.CDF k 1; TDIGEST.RANK k 1; TDIGEST.TRIMMED_MEAN k 0 1",
        "+OK $3 nan *1 $3 nan *1 :-2 $3 nan")]
    [InlineData("EXPIRE k 99; TDIGEST.MERGE k 1 k; TDIGEST.RANK k 99; TTL k", ":1 +OK *1 :10 :-1")]
    [InlineData("TDIGEST.MERGE o 2 k k; TDIGEST.RANK o 99; TDIGEST.MERGE o 1 k OVERRIDE; TDIGEST.RANK o 99",
        "+OK *1 :10 +OK *1 :5")]
    [InlineData("TDIGEST.MERGE k 1 o; TDIGEST.MERGE k 0 k; TDIGEST.MERGE k 1 k x; TDIGEST.MERGE k 1 k COMPRESSION",
        "-ERR T-Digest: key does not exist -ERR T-Digest: numkeys needs to be a positive integer -ERR "
        + "T-Digest: wrong keyword -ERR wrong number of arguments for 'tdigest.merge' command")]
    [InlineData("TDIGEST.ADD k 99 x; TDIGEST.ADD k inf; TDIGEST.MAX k",
        "-ERR T-Digest: error parsing val parameter -ERR T-Digest: val parameter needs to be a finite number "
        + "$2 40")]
    [InlineData("TDIGEST.QUANTILE k 0 2; TDIGEST.BYRANK k -1; TDIGEST.TRIMMED_MEAN k 1 0",
        "-ERR T-Digest: quantile should be in [0,1] -ERR T-Digest: rank needs to be non negative -ERR "
        + "T-Digest: low_cut_percentile should be lower than high_cut_percentile")]
    [InlineData("TDIGEST.CREATE k; TDIGEST.CREATE o COMPRESSION 0; TDIGEST.CREATE o COMPRESSION 100000000000000000",
        "-ERR T-Digest: key already exists -ERR T-Digest: compression parameter needs to be a positive "
        + "integer -ERR T-Digest: allocation failed")]
    [InlineData("CMS.INFO k", "-WRONGTYPE Operation against a key holding the wrong kind of value")]
    public void A_t_digest_sketch_replies_as_in_Redis(string commands, string replies) =>
        ShouldReply("TDIGEST.CREATE k; TDIGEST.ADD k 10 20 20 0 40", commands, replies);

    private void ShouldReply(string setup, string commands, string replies)
    {
        const string hello = "HELLO 3; ";
        Ask((commands.StartsWith(hello, StringComparison.Ordinal) ? hello : "") + setup);

        Ask(commands.Replace(hello, "", StringComparison.Ordinal)).ShouldBe(replies);
    }
}
