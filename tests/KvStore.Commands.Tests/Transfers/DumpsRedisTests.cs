namespace KvStore.Commands.Tests.Transfers;

/// <summary>What redis-server 7.0.15 answered, byte for byte, is what this store answers.</summary>
public sealed class DumpsRedisTests
{
    [Fact]
    public void DUMP_writes_strings_as_Redis_does() => new CommandScript().Run(
        """
        > SET k value
        +OK\r\n
        > DUMP k
        $17\r\n\x00\x05value\n\x00\x81\xf6\xc18\xc1\xaa\x9bn\r\n
        > SET k ""
        +OK\r\n
        > DUMP k
        $12\r\n\x00\x00\n\x00]\x9b\\@\x0f\x7f\xa2\xda\r\n
        > SET k 5
        +OK\r\n
        > DUMP k
        $13\r\n\x00\xc0\x05\n\x00c/_f\x83/\xb3Q\r\n
        > SET k -5
        +OK\r\n
        > DUMP k
        $13\r\n\x00\xc0\xfb\n\x00I\xc4\xc6\xf4\xd7&?h\r\n
        > SET k 200
        +OK\r\n
        > DUMP k
        $14\r\n\x00\xc1\xc8\x00\n\x00\xed\xe8\xfdk"\x12\x8c\x07\r\n
        > SET k -32768
        +OK\r\n
        > DUMP k
        $14\r\n\x00\xc1\x00\x80\n\x00\xb5@\x06GS\xbb\x1a\xce\r\n
        > SET k 32768
        +OK\r\n
        > DUMP k
        $16\r\n\x00\xc2\x00\x80\x00\x00\n\x00E\xd8.\xed\xd5\xbd\xa9\x10\r\n
        > SET k 2147483648
        +OK\r\n
        > DUMP k
        $22\r\n\x00\n2147483648\n\x00\xe7\xb1)\xa3L\x1dv\xee\r\n
        > SET k 01
        +OK\r\n
        > DUMP k
        $14\r\n\x00\x0201\n\x00l\xdd\xc4A\x14L}\xa4\r\n
        > DUMP none
        $-1\r\n
        > DUMP
        -ERR wrong number of arguments for 'dump' command\r\n
        """);

    [Fact]
    public void RESTORE_reads_what_Redis_has_dumped() => new CommandScript().Run(
        """
        > RESTORE s 0 "\x00\xc3\x15At\x03abca\xe0;\x02\x02xyz\xe0\xff\x02\xe1\x16\x07\x01yz\x0a\x00y\xe5\xb4\x1a\xb2
          \xccvR"
        +OK\r\n
        > GET s
        $372\r\nabcabcabcabcabcabcabcabcabcabcabcabcabcabcabcabcabcabcabcabcabcabcabcabcxyzxyzxyzxyzxyzxyzxyzxyzxyzx
          yzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzx
          yzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzx
          yzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyz\r\n
        > RESTORE s 0 "\x00\x05value\n\x00\x81\xf6\xc18\xc1\xaa\x9bn" REPLACE
        +OK\r\n
        > GET s
        $5\r\nvalue\r\n
        > TTL s
        :-1\r\n
        > RESTORE h 0 "\x10\xc3@k@\x9e\x1f\x9e\x00\x00\x00\x10\x00\x81f\x02\x81v\x02\x85seven\x06d\x01\x88thirteen
          \x09\xd4\x1fH\x02\x83two\x04\xf10u\x03\x85three\x06\xf2\x00\xee\x85\x04\x84four\x05\xf3\x00\x94\x1c5w\x05
          \x85eight\x06\xf4\x00p2\x86\xd0\xf7\xff\xff\x09\x84long\x05\xe0@x\xe0\x0a\x00\x00y\xe0\x22\x00\x01B\xff\x0a
          \x00\xcbO4\xfd\xb8k\xc1*"
        +OK\r\n
        > HGETALL h
        *16\r\n$1\r\nf\r\n$1\r\nv\r\n$5\r\nseven\r\n$3\r\n100\r\n$8\r\nthirteen\r\n$5\r\n-3000\r\n$3\r\ntwo\r\n
          $5\r\n30000\r\n$5\r\nthree\r\n$8\r\n-8000000\r\n$4\r\nfour\r\n$10\r\n2000000000\r\n$5\r\neight\r\n$14\r\n
          -9000000000000\r\n$4\r\nlong\r\n$64\r\nxxxxxxxxxxxxxxxxxxxxyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyy\r\n
        > RESTORE h 100000 "\x04\x03\x04long\xc3\x09@F\x01zz\xe09\x00\x01zz\x01n\xc0\x07\x01f\x01v\x0a\x00\x16\xfayf
          \x82\xb4#s" REPLACE IDLETIME 5
        +OK\r\n
        > HMGET h f n long
        *3\r\n$1\r\nv\r\n$1\r\n7\r\n$70\r\nzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzz\r
          \n
        > HLEN h
        :3\r\n
        > TTL h
        :100\r\n
        > RESTORE h 0 "\x0dAvv\x01\x00\x00r\x01\x00\x00\x14\x00\x00\x01f\x03\x01v\x03\x04zero\x06\xf1\x02\x06twelve
          \x08\xfd\x02\x03one\x05\xfe\x9c\x03\x03two\x05\xc0H\xf4\x04\x05three\x07\xf0\x00\xee\x85\x05\x04four\x06\xd0
          \x00\x945w\x06\x05eight\x07\xe0\x00p2\x86\xd0\xf7\xff\xff\x0a\x04long\x06A\x04xxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
          xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
          xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
          xxxxxxxxxxxxxx\xfe\x07\x01\x00\x00\x03end\x09\x01w\xff\x09\x00B\xa5\xf6u\xcb~m\x0a" REPLACE FREQ 5
        +OK\r\n
        > HGETALL h
        *20\r\n$1\r\nf\r\n$1\r\nv\r\n$4\r\nzero\r\n$1\r\n0\r\n$6\r\ntwelve\r\n$2\r\n12\r\n$3\r\none\r\n$4\r\n
          -100\r\n$3\r\ntwo\r\n$5\r\n-3000\r\n$5\r\nthree\r\n$8\r\n-8000000\r\n$4\r\nfour\r\n$10\r\n2000000000\r\n
          $5\r\neight\r\n$14\r\n-9000000000000\r\n$4\r\nlong\r\n$260\r\n
          xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
          xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
          xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx\r\n$3\r\nend\r\n$1\r\nw\r\n
        > TTL h
        :-1\r\n
        > RESTORE s 99999999999000 "\x00\xc0\x05\x0a\x00c/_f\x83/\xb3Q" REPLACE ABSTTL
        +OK\r\n
        > PEXPIRETIME s
        :99999999999000\r\n
        > RESTORE s 1 "\x00\xc0\x05\x0a\x00c/_f\x83/\xb3Q" REPLACE ABSTTL
        +OK\r\n
        > EXISTS s
        :0\r\n
        > RESTORE s 1 "\x00\xc0\x05\x0a\x00c/_f\x83/\xb3Q" ABSTTL
        +OK\r\n
        > RESTORE s 9223372036854775807 "\x00\xc0\x05\x0a\x00c/_f\x83/\xb3Q"
        +OK\r\n
        > EXISTS s
        :0\r\n
        """);

    [Fact]
    public void RESTORE_refuses_what_is_damaged() => new CommandScript().Run(
        """
        > RESTORE s 0 "\x00\xc0\x05\x0a\x00c/_f\x83/\xb3x"
        -ERR DUMP payload version or checksum are wrong\r\n
        > RESTORE s 0 "\x00\x1eval\x0a\x00\xb3\x02\x95\x18\xd0FA\x7f"
        -ERR Bad data format\r\n
        > RESTORE s 0 "\x00\xc3\x03\x14\x00a \x0a\x00m\xef\x91\x83\xe8\x8f\x15R"
        -ERR Bad data format\r\n
        > RESTORE s 0 "\x04\x00\x0a\x00\x931\x96\xc0'\x92\x95\xbf"
        -ERR Bad data format\r\n
        > RESTORE s 0 "\x10\x0a\x0a\x00\x00\x00\x01\x00\x05\x01\xff\x00\x0a\x00&\xc7E\xde\xdc\xd0\x7fk"
        -ERR Bad data format\r\n
        > RESTORE s 0 "\x04\x02\x01a\x01b\x01c\x0a\x00\x1cL53\xf5.\xeb."
        -ERR Bad data format\r\n
        > RESTORE s 0 "\x00\xbf\x0a\x00|\x12\x04:0\x9a<\xea"
        -ERR Bad data format\r\n
        > EXISTS s
        :0\r\n
        """);

    [Fact]
    public void RESTORE_says_what_is_wrong() => new CommandScript().Run(
        """
        > RESTORE k 0 x
        -ERR DUMP payload version or checksum are wrong\r\n
        > RESTORE k -1 x
        -ERR Invalid TTL value, must be >= 0\r\n
        > RESTORE k x x
        -ERR value is not an integer or out of range\r\n
        > SET s 1
        +OK\r\n
        > RESTORE s 0 x
        -BUSYKEY Target key name already exists.\r\n
        > RESTORE s x x
        -BUSYKEY Target key name already exists.\r\n
        > RESTORE s 0 x REPLACE
        -ERR DUMP payload version or checksum are wrong\r\n
        > RESTORE k 0 x FOO
        -ERR syntax error\r\n
        > RESTORE k 0 x IDLETIME
        -ERR syntax error\r\n
        > RESTORE k 0 x IDLETIME -1
        -ERR Invalid IDLETIME value, must be >= 0\r\n
        > RESTORE k 0 x IDLETIME x
        -ERR value is not an integer or out of range\r\n
        > RESTORE k 0 x IDLETIME 1 FREQ 1
        -ERR syntax error\r\n
        > RESTORE k 0 x FREQ 256
        -ERR Invalid FREQ value, must be >= 0 and <= 255\r\n
        > RESTORE k 0 x FREQ -1
        -ERR Invalid FREQ value, must be >= 0 and <= 255\r\n
        > RESTORE k 0 x FREQ 1 IDLETIME 1
        -ERR syntax error\r\n
        > RESTORE k 0 ""
        -ERR DUMP payload version or checksum are wrong\r\n
        > RESTORE k 0
        -ERR wrong number of arguments for 'restore' command\r\n
        > EXISTS k
        :0\r\n
        """);
}
